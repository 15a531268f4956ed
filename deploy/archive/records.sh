# shellcheck shell=bash
# shellcheck disable=SC2154  # deploy/package and select_architecture set the variables
# Part of deploy/package: describes the bundled libraries in the forms that vulnerability scanners read.
# Both forms follow licenses/libraries.tsv.

# A scanner that takes the bundle as its root finds a Debian system with these packages, as in a distroless image.
add_dpkg_records() {
    local package records=$bundle/var/lib/dpkg/status.d
    mkdir -p "$records" "$bundle/etc"
    cp "$sysroot/usr/lib/os-release" "$sysroot/etc/debian_version" "$bundle/etc"
    for package in $(tail -n +2 "$bundle/licenses/libraries.tsv" | cut -f 1); do
        dpkg-deb --field "$work/debs/$package"_*.deb | sed '/^Package:/a Status: install ok installed' >"$records/$package"
    done
}

# Prints a CycloneDX document. Advisories name source packages: Grype reads them from the package URL's
# `upstream`, and Trivy from its own properties. Debian's names and versions need no escaping in JSON.
print_sbom() {
    local package package_version source source_version url debian
    debian=$(<"$sysroot/etc/debian_version")
    cat <<END
{
  "bomFormat": "CycloneDX",
  "specVersion": "1.5",
  "version": 1,
  "metadata": {
    "timestamp": "$(date -u +%FT%TZ)",
    "component": { "type": "application", "name": "glbpd", "version": "$version", "licenses": [ { "license": { "id": "Apache-2.0" } } ] }
  },
  "components": [
END
    tail -n +2 "$bundle/licenses/libraries.tsv" | while read -r package package_version source source_version; do
        url="pkg:deb/debian/$package@$package_version?arch=$(sed -n 's/^Architecture: //p' "$bundle/var/lib/dpkg/status.d/$package")"
        url+="&distro=debian-${debian%%.*}&upstream=$source%40$source_version"
        cat <<END
    {
      "type": "library", "name": "$package", "version": "$package_version",
      "purl": "${url//+/%2B}",
      "properties": [
        { "name": "aquasecurity:trivy:SrcName", "value": "$source" },
        { "name": "aquasecurity:trivy:SrcVersion", "value": "$source_version" }
      ]
    },
END
    done
    cat <<END
    { "type": "operating-system", "name": "debian", "version": "$debian" }
  ]
}
END
}
