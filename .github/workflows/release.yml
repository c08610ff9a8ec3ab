# For a tag such as v0.2.0: runs all tests and builds the packages, then pushes the container image and drafts a release.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
env:
  RUSTUP_TOOLCHAIN: 1.95.0
jobs:
  ci:
    uses: ./.github/workflows/ci.yml
  full:
    uses: ./.github/workflows/full.yml
  advisories:
    uses: ./.github/workflows/advisories.yml
  packages:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # Debian 12 sets the oldest supported glibc. The container is privileged so that the test can create namespaces.
    container:
      image: rust:1.95.0-bookworm
      options: --privileged --init
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - name: Check that the tag matches the version
        run: test "v$(cargo pkgid -p marquee-node | sed 's/.*[#@]//')" = "$GITHUB_REF_NAME"
      - run: tests/prepare package
      - run: tests/prepare book && echo "$PWD/tests/output/tools/bin" >>"$GITHUB_PATH"
      - run: config/package/build
      - run: tests/package target/dist/marquee
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: packages-${{ matrix.runner }}
          path: target/package/marquee*
          if-no-files-found: error
  image:
    needs: [ci, full, advisories, packages]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: packages-ubuntu-24.04
          path: target/package
      - name: Unpack the tested binary
        run: |
          mkdir -p target/image/unpacked
          tar --extract --strip-components=1 --directory target/image/unpacked --file target/package/*.tar.gz
      - name: Build and push the image
        id: push
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
          docker build --file config/container/Containerfile --build-context build=target/image --tag "$image" .
          docker run --rm --entrypoint cat "$image" /usr/local/bin/marquee | cmp - target/image/unpacked/bin/marquee
          docker run --rm "$image" --version
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$image"
          pushed=$(docker inspect --format '{{index .RepoDigests 0}}' "$image")
          printf 'name=%s\ndigest=%s\n' "${pushed%@*}" "${pushed#*@}" >>"$GITHUB_OUTPUT"
      - uses: actions/attest@59d89421af93a897026c735860bf21b6eb4f7b26 # v4.1.0
        with:
          subject-name: ${{ steps.push.outputs.name }}
          subject-digest: ${{ steps.push.outputs.digest }}
  release:
    needs: [packages, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: packages-*
          merge-multiple: true
      - uses: actions/attest@59d89421af93a897026c735860bf21b6eb4f7b26 # v4.1.0
        with:
          subject-path: marquee*
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum marquee* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes marquee* SHA256SUMS
