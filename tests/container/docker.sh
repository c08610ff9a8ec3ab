# shellcheck shell=bash disable=SC2154
# Stands in for the `docker` commands of the Compose guide. The real Compose resolves compose.yaml and .env. Containers run
# in namespaces, with the image's user, a read-only root and no capabilities. Ports are not published.
#
# Needs private mount, network and PID namespaces, and the variables `image`, `output`, `tools` and `assets`.

services=(node-1 node-2 node-3)

start_engine() {
  local name number=1
  mount -t tmpfs tmpfs /run
  mkdir -p /run/containers "$image$assets" "$image/etc/marquee"
  # The checkout may be in root's home directory.
  chmod o+x "$image/root"
  touch "$image/etc/marquee/cluster.toml"
  : >"$image/etc/resolv.conf"
  echo '127.0.0.1 localhost' >"$image/etc/hosts"
  ip link add engine up type bridge
  ip address add 192.0.2.1/24 dev engine
  for name in "${services[@]}" one-off; do
    number=$((number + 1))
    ip netns add "$name"
    ip link add "$name" master engine up type veth peer name eth0 netns "$name"
    printf '%s\n' 'link set lo up' 'link set eth0 up' "address add 192.0.2.$number/24 dev eth0" 'route add default via 192.0.2.1' |
      ip -netns "$name" -batch -
    echo "192.0.2.$number $name" >>"$image/etc/hosts"
  done
  mount --bind "$image/etc/hosts" /etc/hosts
}

docker() {
  local command=$1_$2 entrypoint='' waits=false
  shift 2
  while [[ "${1:-}" == -* ]]; do
    case "$1" in
      --entrypoint) entrypoint=$2 && shift ;;
      --wait) waits=true ;;
      -T | --detach | --force | --rm | --stop) ;;
      *) fail "unknown option of docker: $1" ;;
    esac
    shift
  done
  "$command" "$@"
}

compose_up() {
  local name
  for name in "${@:-${services[@]}}"; do
    resolve "$name" >/run/wanted.json
    if cmp --silent /run/wanted.json "/run/containers/$name.json"; then continue; fi
    compose_rm "$name"
    mv /run/wanted.json "/run/containers/$name.json"
    supervise "$name" </dev/null &>>"$output/$name.log" &
  done
  if ! "$waits"; then return; fi
  for name in "${@:-${services[@]}}"; do
    mapfile -t health_check < <(jq -r '.healthcheck.test[1:][]' "/run/containers/$name.json")
    eventually compose_exec "$name" "${health_check[@]}"
  done
}

compose_exec() (contain "$1" "$(<"/run/containers/$1.json")" "${@:2}")

compose_run() (
  service=$(resolve "$1")
  contain one-off "$service" "${entrypoint:-$(jq -r '.entrypoint[]' <<<"$service")}" "${@:2}"
)

compose_rm() {
  if [[ ! -e "/run/containers/$1.json" ]]; then return; fi
  rm "/run/containers/$1.json"
  # A container that keeps failing has no process between its restarts.
  pkill --parent "$(<"/run/containers/$1.pid")" || true
  flock --wait 75 "/run/containers/$1.lock" true || fail "$1 ignored SIGTERM"
}

compose_down() { for name in "${services[@]}"; do compose_rm "$name"; done; }

volume_rm() { (cd "$output/volumes" && rm -r "$@"); }

# resolve SERVICE: prints its definition, with the name of its volume and the path of its configuration file.
resolve() {
  "$tools/compose/bin/docker-compose" config --format json | jq --arg name "$1" '. as $file | .services[$name]
    | .volumes[0].source |= $file.volumes[.].name | .configs[0].source |= $file.configs[.].file'
}

# supervise SERVICE: restarts its container until that is removed.
supervise() {
  local service
  exec 9>"/run/containers/$1.lock" && flock 9
  while service=$(cat "/run/containers/$1.json" 2>/dev/null); do
    contain "$1" "$service" "$(jq -r '.entrypoint[]' <<<"$service")" 9>&- &
    echo "$!" >"/run/containers/$1.pid"
    wait "$!" || sleep 2
  done
}

# contain NETWORK DEFINITION COMMAND...: replaces this shell with the parent of a new container.
contain() {
  exec ip netns exec "$1" unshare --mount --pid --kill-child bash -euc "$(declare -f enter_image); enter_image \"\$@\"" bash "${@:2}"
}

# enter_image DEFINITION COMMAND...
enter_image() {
  local volume mount_point file target user directory variables
  read -r volume mount_point target file < <(jq -r '[.volumes[0] | .source, .target] + [.configs[0] | .target, .source] | @tsv' <<<"$1")
  read -r user directory < <(jq -r '[.User, .WorkingDir] | @tsv' "$output/image.json")
  mapfile -d '' variables < <(jq -j '.Env[] + "\u0000"' "$output/image.json" &&
    jq -j '.environment | to_entries[] | select(.value) | "\(.key)=\(.value)\u0000"' <<<"$1")
  # As in Docker, a new volume starts as a copy of the image's directory, with its owner.
  [[ -d "$output/volumes/$volume" ]] || cp -a "$image$mount_point" "$output/volumes/$volume"
  mount --bind -o ro "$image" "$image"
  mount --rbind /dev "$image/dev"
  mount -t tmpfs tmpfs "$image/tmp"
  mount --bind "$output/volumes/$volume" "$image$mount_point"
  mount --bind -o ro "$file" "$image$target"
  mount --bind --mkdir -o ro "$assets" "$image$assets"
  mount -t proc proc "$image/proc"
  exec unshare --root "$image" --wd "$directory" \
    setpriv --reuid "${user%:*}" --regid "${user#*:}" --clear-groups --bounding-set -all --no-new-privs env -i "${variables[@]}" "${@:2}"
}
