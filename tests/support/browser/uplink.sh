# shellcheck shell=sh
# Prepares a new network namespace for a browser. Source this file inside it.

# Without a default route, browsers report that they are offline. This one leads nowhere.
ip link set lo up
ip link add uplink type veth peer name nowhere
ip address add 192.0.2.1/24 dev uplink
# A link-local IPv6 address would appear a second or two later. Chromium then fails its requests with ERR_NETWORK_CHANGED.
for link in nowhere uplink; do
    ip link set "$link" addrgenmode none
    ip link set "$link" up
done
ip route add default via 192.0.2.2
