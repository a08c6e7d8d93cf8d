# One node: ./start.sh docker. It serves REST on 127.0.0.1:13000 and gRPC on 127.0.0.1:10000 of this machine. Its mounts are
# also visible outside the container, below $WIZEFS_DATA/mnt.
services:
  wizefs:
    build:
      context: .
      args: [WIZEFS_COMMIT]
    image: wizefs
    container_name: wizefs
    init: true
    # The services are only for this machine, so they listen on its loopback address, not on an address of the container.
    network_mode: host
    devices:
      - /dev/fuse
    cap_add:
      - SYS_ADMIN
      # A lease shows that nobody writes a file of another user.
      - LEASE
    security_opt:
      - apparmor=unconfined
    restart: unless-stopped
    # Before it ends, the node settles and seals all changes.
    stop_grace_period: 60s
    environment:
      # The user of this machine who acts as the owner on the ports, as the node in the container is root.
      - WIZEFS_OWNERS
    volumes:
      - ${WIZEFS_DATA:-/var/lib/wizefs-docker}:/wizefs:rshared
      # For the backup. Disks that the host mounts there later are visible too.
      - ${WIZEFS_BACKUP:-/var/lib/wizefs-backup}:/backup:rslave
      # The history names the accounts of the host.
      - /etc/passwd:/etc/passwd:ro
      - /etc/group:/etc/group:ro
