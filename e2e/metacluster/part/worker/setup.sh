#!/bin/sh
# Prepares a worker's namespaces. Usage: setup.sh <node IP> <pod range of the meta cluster>
set -e
mkdir -p /var/lib/etc/upper /var/lib/etc/work
mount -t overlay overlay -o lowerdir=/etc,upperdir=/var/lib/etc/upper,workdir=/var/lib/etc/work /etc
rm -f /etc/resolv.conf
echo "nameserver $1" >/etc/resolv.conf # Nothing listens there: a worker has no upstream DNS.
ip address add "$1/32" dev lo
ip route add unreachable "$2"
nft -f - <<'RULES'
table inet firewall {
	chain prerouting {
		type filter hook prerouting priority -150;
		iifname "eth0" ct state new drop
	}
}
RULES
