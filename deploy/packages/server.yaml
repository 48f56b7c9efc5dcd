# The settings of this node. /usr/share/doc/cloudlicenses/install.md leads through them, and
# `cloudlicenses server --help` lists all: --node-id is node_id here.
# Every user can read this file: keep secrets in files of their own, or in server.env.

data_dir: /var/lib/cloudlicenses
cert_dir: /etc/cloudlicenses/certs
kek_file: /etc/cloudlicenses/kek.key
http: 0.0.0.0:443

# A node also needs these:
#
# node_id: n1
# admin: 10.0.0.1:8081
# raft: 10.0.0.1:7000
# gossip: 10.0.0.1:7001
# bootstrap_expect: 3
# join: [10.0.0.1:7001, 10.0.0.2:7001, 10.0.0.3:7001]
# domain: example.com
# region: us-east    # where the machines are; customers see this name
