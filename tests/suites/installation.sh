# Three hosts built from both pages of the setup under small faults, beside three without glbpd; and the handover under systemd.
lane=right
root=yes
packages=(debian-archive-keyring ca-certificates iproute2 nftables openssl curl jq dnsmasq-base)
builds=(client release)
servers=(systemd-container)
node_modules=(client)

prepare() {
    deploy/package archive
}

run() {
    # The lock keeps the package suite from replacing the archive meanwhile.
    flock --close build/package/lock tests/system/installation/run
}
