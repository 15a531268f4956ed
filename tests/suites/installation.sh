# Three hosts built from both pages of the setup under small faults, beside three without glbpd; and the handover under systemd.
root=yes
timed=(all)
packages=(debian-archive-keyring ca-certificates iproute2 nftables openssl curl jq dnsmasq-base)
packages+=(systemd) # for systemctl, and the /etc/machine-id that systemd-nspawn needs
builds=(client release)
servers=(systemd-container)
node_modules=(client)

# The package suite builds the same archive, in the same folder.
prepare() {
    [[ " ${suites[*]} " == *" package "* ]] || deploy/package archive
}

run() {
    tests/system/installation/run
}
