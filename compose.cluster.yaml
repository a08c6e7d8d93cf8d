# Three nodes with one history, to try on one machine: ./start.sh docker --cluster. They listen on its loopback address.
name: wizefs-cluster

x-node: &node
  build:
    context: .
    args: [WIZEFS_COMMIT]
  init: true
  network_mode: host
  devices: [/dev/fuse]
  cap_add: [SYS_ADMIN, LEASE]
  security_opt: [apparmor=unconfined]
  restart: unless-stopped
  stop_grace_period: 60s

services:
  office:
    <<: *node
    container_name: wizefs-office
    entrypoint: [wizefs-cluster-node, office, "12001", lab, vault]
    environment:
      - WIZEFS_OWNERS
      - WIZEFS_CHAIN_LISTEN=127.0.0.1:4000
      - WIZEFS_KEY_LISTEN=127.0.0.1:11001
      - WIZEFS_LISTEN=127.0.0.1:13000
      - WIZEFS_GRPC_LISTEN=127.0.0.1:10000
    volumes: [office:/wizefs, invitations:/invitations]
  lab:
    <<: *node
    container_name: wizefs-lab
    entrypoint: [wizefs-cluster-node, lab, "12002"]
    environment:
      - WIZEFS_OWNERS
      - WIZEFS_CHAIN_LISTEN=127.0.0.1:4001
      - WIZEFS_KEY_LISTEN=127.0.0.1:11002
      - WIZEFS_LISTEN=127.0.0.1:13001
      - WIZEFS_GRPC_LISTEN=127.0.0.1:10001
    volumes: [lab:/wizefs, invitations:/invitations]
  vault:
    <<: *node
    container_name: wizefs-vault
    entrypoint: [wizefs-cluster-node, vault, "12003"]
    environment:
      - WIZEFS_OWNERS
      - WIZEFS_CHAIN_LISTEN=127.0.0.1:4002
      - WIZEFS_KEY_LISTEN=127.0.0.1:11003
      - WIZEFS_LISTEN=127.0.0.1:13002
      - WIZEFS_GRPC_LISTEN=127.0.0.1:10002
    volumes: [vault:/wizefs, invitations:/invitations]

volumes:
  office:
  lab:
  vault:
  invitations:
