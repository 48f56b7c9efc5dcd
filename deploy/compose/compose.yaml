# Three nodes on one machine. See docs/operators/run-with-compose.md.
name: cloudlicenses

x-container: &container
  image: ${IMAGE:-cloudlicenses}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  restart: unless-stopped
  stop_grace_period: 60s
  ulimits: {nofile: 524288}
  # Any flag of `cloudlicenses server` can be set here.
  environment:
    CLOUDLICENSES_REGION: ${REGION:?set it in .env to where the data is stored, such as us-east}
    CLOUDLICENSES_DOMAIN: ${DOMAIN:?set it in .env to the domain above the tenants, such as licenses.example.com}
    CLOUDLICENSES_PUBLIC_URL: ${PUBLIC_URL:-}
    CLOUDLICENSES_DATA_DIR: /var/lib/cloudlicenses
    CLOUDLICENSES_CERT_DIR: /etc/cloudlicenses
    CLOUDLICENSES_KEK_FILE: /etc/cloudlicenses/kek.key
    CLOUDLICENSES_JOIN_TOKEN_FILE: /etc/cloudlicenses/join.token
    CLOUDLICENSES_HTTP: 0.0.0.0:8443
    CLOUDLICENSES_ADMIN: 0.0.0.0:8081
    CLOUDLICENSES_BOOTSTRAP_EXPECT: 3
    CLOUDLICENSES_JOIN: n1:7001,n2:7001,n3:7001
    # The nodes share their processors and their disk.
    CLOUDLICENSES_ELECTION_TIMEOUT: ${ELECTION_TIMEOUT:-500ms}

services:
  n1:
    <<: *node
    hostname: n1
    command: >-
      server --node-id=n1 --raft=n1:7000 --gossip=n1:7001
      --advertise-admin=https://n1:8081 --advertise-http=${ADVERTISE_HTTP:-https://vendors.${DOMAIN}:8443}
    ports: ["${ADDRESS:-127.0.0.1}:8443:8443", "127.0.0.1:8081:8081"]
    volumes: ["n1:/var/lib/cloudlicenses", "./keys/n1:/etc/cloudlicenses:ro"]

  n2:
    <<: *node
    hostname: n2
    command: >-
      server --node-id=n2 --raft=n2:7000 --gossip=n2:7001
      --advertise-admin=https://n2:8081 --advertise-http=${ADVERTISE_HTTP:-https://vendors.${DOMAIN}:8444}
    ports: ["${ADDRESS:-127.0.0.1}:8444:8443", "127.0.0.1:8082:8081"]
    volumes: ["n2:/var/lib/cloudlicenses", "./keys/n2:/etc/cloudlicenses:ro"]

  n3:
    <<: *node
    hostname: n3
    command: >-
      server --node-id=n3 --raft=n3:7000 --gossip=n3:7001
      --advertise-admin=https://n3:8081 --advertise-http=${ADVERTISE_HTTP:-https://vendors.${DOMAIN}:8445}
    ports: ["${ADDRESS:-127.0.0.1}:8445:8443", "127.0.0.1:8083:8081"]
    volumes: ["n3:/var/lib/cloudlicenses", "./keys/n3:/etc/cloudlicenses:ro"]

  # These start only with `docker compose run`.
  backup:
    <<: *container
    profiles: [jobs]
    command: >-
      cluster backup --to=/var/backups/cloudlicenses --keep=30
      --admin=https://n3:8081 --admin=https://n2:8081 --admin=https://n1:8081 --ca-file=/etc/cloudlicenses/ca.crt
    environment:
      CLOUDLICENSES_ADMIN_TOKEN: ${BACKUP_TOKEN:-}
    volumes: ["${BACKUPS:-./backups}:/var/backups/cloudlicenses", "./keys/n1/ca.crt:/etc/cloudlicenses/ca.crt:ro"]

  verify:
    <<: *container
    profiles: [jobs]
    network_mode: none
    command: cluster backup verify /var/backups/cloudlicenses --backup=${BACKUP_NAME:-} --kek-file=/etc/cloudlicenses/kek.key
    volumes: ["${BACKUPS:-./backups}:/var/backups/cloudlicenses:ro", "./keys/n1:/etc/cloudlicenses:ro"]

  restore:
    <<: *container
    profiles: [jobs]
    network_mode: none
    command: >-
      cluster restore /var/backups/cloudlicenses --backup=${BACKUP_NAME:-} --kek-file=/etc/cloudlicenses/kek.key
      --data-dir=/var/lib/cloudlicenses --node-id=n1 --nodes=n1,n2,n3
    volumes: ["${BACKUPS:-./backups}:/var/backups/cloudlicenses:ro", "n1:/var/lib/cloudlicenses", "./keys/n1:/etc/cloudlicenses:ro"]

volumes: {n1: {}, n2: {}, n3: {}}
