# Three nodes on one machine. See docs/install.md, which also describes the file .env.
name: marquee

x-node: &node
  image: marquee
  pull_policy: never
  entrypoint: [marquee-start]
  env_file: [.env]
  restart: unless-stopped
  # Longer than limits.shutdown_timeout, plus 20 seconds for e-mails in flight and 10 for transferring leadership.
  stop_grace_period: 75s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits: { nofile: 65536 }
  configs:
    - { source: cluster, target: /etc/marquee/cluster.toml }
  healthcheck:
    test: [CMD, curl, --silent, --fail, "http://127.0.0.1:9464/readyz"]
    interval: 5s
    start_period: 60s

x-environment: &environment
  # List every node. The first creates a cluster only if all others confirm that they have no data.
  MARQUEE_MEMBERS: node-1 node-2 node-3
  # Taken from the shell, so that one node can get a token while the others keep running.
  MARQUEE_JOIN_TOKEN:

services:
  node-1:
    <<: *node
    environment:
      <<: *environment
      MARQUEE_NAME: node-1
      MARQUEE_PUBLIC_URL: ${MARQUEE_PUBLIC_URL:-http://localhost:8081}
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node-1:/var/lib/marquee"]
  node-2:
    <<: *node
    environment:
      <<: *environment
      MARQUEE_NAME: node-2
      MARQUEE_PUBLIC_URL: ${MARQUEE_PUBLIC_URL:-http://localhost:8082}
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node-2:/var/lib/marquee"]
  node-3:
    <<: *node
    environment:
      <<: *environment
      MARQUEE_NAME: node-3
      MARQUEE_PUBLIC_URL: ${MARQUEE_PUBLIC_URL:-http://localhost:8083}
    ports: ["127.0.0.1:8083:8080"]
    volumes: ["node-3:/var/lib/marquee"]

configs:
  cluster: { file: cluster.toml }

volumes:
  node-1:
  node-2:
  node-3:
