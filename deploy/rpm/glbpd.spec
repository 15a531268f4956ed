# Packages the files of the archive. deploy/package defines the macros that start with glbp_.

# The bundled libraries stay unmodified, and other packages must not see them.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
# Every rpm version can read gzip, and FIPS mode requires SHA-256 digests.
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8

Name: glbpd
Version: %{glbp_version}
Release: %{glbp_build}
Summary: Load balancing and failover agent for BFF gateways
License: Apache-2.0 AND LicenseRef-bundled-libraries
AutoReqProv: no
Requires(pre): coreutils, grep, gzip, sed
Requires(post): coreutils, sed, /usr/sbin/useradd
Recommends: ca-certificates
Suggests: nftables

%description
glbpd provides load balancing and failover for backend-for-frontend (BFF)
gateways, without a load balancer in front of them. This package includes the
libraries that it needs; /opt/glbpd/NOTICE describes their licenses.

%install
"%{glbp_bundle}/install" --root "%{buildroot}" --prefix /usr
rm "%{buildroot}/opt/glbpd/install" "%{buildroot}/opt/glbpd/manifest" "%{buildroot}/opt/glbpd/prefix"
mv "%{buildroot}/usr/share/zsh/vendor-completions" "%{buildroot}/usr/share/zsh/site-functions"
find "%{buildroot}/usr" ! -type d -printf '/usr/%%P\n' >exported

%files -f exported
/opt/glbpd
%dir /etc/glbpd
%config(noreplace) /etc/glbpd/gateway.json

%pre
if [ -e /opt/glbpd/prefix ]; then
    echo "glbpd is installed from the archive: run /opt/glbpd/install --remove first" >&2
    exit 1
fi
%include %{glbp_upgrade_check}
[ ! -e /opt/glbpd/bin/glbpctl ] || check_packaged_upgrade /opt/glbpd/bin/glbpctl

%post
/opt/glbpd/libexec/try-programs /opt/glbpd || :
if [ "$1" -eq 1 ]; then /opt/glbpd/libexec/services install; else /opt/glbpd/libexec/services upgrade; fi || :

%preun
[ "$1" -ne 0 ] || /opt/glbpd/libexec/services remove || :

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :
