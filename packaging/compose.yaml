# Four replicas on one machine, for trying Outvote. One volume holds all their keys, so this cluster
# does not protect you from that machine.
#
#   docker load --input outvote-image-amd64.tar.gz
#   docker compose run --rm init      # once: creates the keys and the committee
#   docker compose up --detach
#   docker compose exec replica-0 outvote chat owner-link   # prints the link with which you join the chat
name: outvote

x-container: &container
  image: localhost/outvote:0.3.0
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  volumes: ["data:/data"]

x-replica: &replica
  <<: *container
  restart: unless-stopped
  # A clean stop executes the pending blocks, which can take longer than the default of 10 seconds.
  stop_grace_period: 60s

services:
  init:
    <<: *container
    profiles: [init]
    command: [testnet, --folder, /data/net, --hosts, "replica-0,replica-1,replica-2,replica-3"]
  replica-0:
    <<: *replica
    environment: {OUTVOTE_HOME: /data/net/replica-0, OUTVOTE_NETWORK__HTTP: "0.0.0.0:4000"}
    ports: ["127.0.0.1:4000:4000"]
  replica-1:
    <<: *replica
    environment: {OUTVOTE_HOME: /data/net/replica-1, OUTVOTE_NETWORK__HTTP: "0.0.0.0:4001"}
    ports: ["127.0.0.1:4001:4001"]
  replica-2:
    <<: *replica
    environment: {OUTVOTE_HOME: /data/net/replica-2, OUTVOTE_NETWORK__HTTP: "0.0.0.0:4002"}
    ports: ["127.0.0.1:4002:4002"]
  replica-3:
    <<: *replica
    environment: {OUTVOTE_HOME: /data/net/replica-3, OUTVOTE_NETWORK__HTTP: "0.0.0.0:4003"}
    ports: ["127.0.0.1:4003:4003"]

volumes:
  data:
