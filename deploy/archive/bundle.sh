# shellcheck shell=bash
# shellcheck disable=SC2154  # select_architecture sets the variables
# Part of deploy/package: builds the contents of /opt/glbpd in $bundle, against the sysroot.

PREFIX=/opt/glbpd
# The host's NSS modules load these, and they must come from the same glibc as libc.so.6.
NSS_LIBRARIES=(libdl.so.2 libm.so.6 libpthread.so.0 libresolv.so.2 librt.so.1 libutil.so.1)

compile_programs() {
    local libraries=$sysroot/usr/lib/$triplet:$sysroot/lib/$triplet compiler=()
    # The build runs glbpd to generate a manual page.
    local runner="$sysroot/lib/$triplet/$loader;--inhibit-rpath;:;--library-path;$libraries"
    install_missing binutils ninja-build pkgconf
    if [ "$arch" != "$(dpkg --print-architecture)" ]; then
        # Clang, because one installation compiles for every architecture.
        install_missing clang-22 qemu-user "binutils-${triplet/_/-}"
        compiler=(-DCMAKE_C_COMPILER=clang-22 "-DCMAKE_C_COMPILER_TARGET=$triplet")
        runner="qemu-$machine;$runner"
    fi
    # Unlike DT_RUNPATH, the older DT_RPATH also applies to the libraries' own dependencies.
    local link="-Wl,-rpath-link,$libraries,--dynamic-linker=$PREFIX/lib/$loader,--disable-new-dtags,-rpath,$PREFIX/lib"
    # Debian's GCC searches this machine's libraries before those of --sysroot, and would link against its glibc.
    # -B puts the sysroot first, for the libraries and for the start files.
    link+=" -B$sysroot/usr/lib/$triplet"
    quietly env -u PKG_CONFIG_PATH PKG_CONFIG_SYSROOT_DIR="$sysroot" \
        PKG_CONFIG_LIBDIR="$sysroot/usr/lib/$triplet/pkgconfig:$sysroot/usr/lib/pkgconfig:$sysroot/usr/share/pkgconfig" \
        cmake --fresh -G Ninja -B "$work/obj" "${compiler[@]}" -DCMAKE_BUILD_TYPE=RelWithDebInfo -DGLBP_TESTS=OFF \
        -DCMAKE_C_FLAGS_RELWITHDEBINFO="-O2 -g -DNDEBUG -ffile-prefix-map=$PWD/=" \
        -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSROOT="$sysroot" -DCMAKE_CROSSCOMPILING_EMULATOR="$runner" \
        -DCMAKE_FIND_ROOT_PATH_MODE_{INCLUDE,LIBRARY,PACKAGE}=ONLY -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER \
        -DCMAKE_EXE_LINKER_FLAGS="$link" -DCMAKE_SKIP_RPATH=ON \
        -DCMAKE_INSTALL_PREFIX=$PREFIX -DCMAKE_INSTALL_SBINDIR=bin
    quietly cmake --build "$work/obj"
    rm -rf "$work/staged"
    quietly env DESTDIR="$work/staged" cmake --install "$work/obj"
    mv "$work/staged$PREFIX" "$bundle"
}

# Moves the programs' debug information to $work/symbols. gdb finds PROGRAM.debug if it lies beside the program.
split_symbols() {
    local program symbols
    rm -rf "$work/symbols"
    mkdir "$work/symbols"
    for program in "$bundle"/bin/{glbpctl,glbpd}; do
        symbols=$work/symbols/${program##*/}.debug
        "$triplet-objcopy" --only-keep-debug "$program" "$symbols"
        "$triplet-objcopy" --strip-all --add-gnu-debuglink="$symbols" "$program"
    done
}

# add_library SONAME: copies it and its dependencies, and prints their packages.
add_library() {
    local file=$sysroot/usr/lib/$triplet/$1
    [ ! -e "$bundle/lib/$1" ] || return 0
    [ -e "$file" ] || file=$sysroot/lib/$triplet/$1
    install -m 755 "$file" "$bundle/lib/$1"
    package_of "$file"
    add_dependencies "$file"
}

# add_dependencies ELF_FILE…
add_dependencies() {
    local soname
    for soname in $(LC_ALL=C readelf --dynamic "$@" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
        add_library "$soname"
    done
}

# add_licenses: for the packages named on standard input.
add_licenses() {
    local package licenses=$bundle/licenses
    mkdir "$licenses"
    cp LICENSE "$licenses/glbpd.txt"
    cp -RL "$sysroot/usr/share/common-licenses" "$licenses"
    printf 'package\tversion\tsource\tsource version\n' >"$licenses/libraries.tsv"
    while read -r package; do
        cp "$sysroot/usr/share/doc/$package/copyright" "$licenses/$package.txt"
        describe_package "$package" >>"$licenses/libraries.tsv"
    done
}

build_bundle() {
    local soname
    rm -rf "$bundle"
    compile_programs
    split_symbols
    {
        add_dependencies "$bundle"/bin/{glbpctl,glbpd}
        for soname in "$loader" "${NSS_LIBRARIES[@]}"; do
            add_library "$soname"
        done
        # Compiled into the programs.
        package_of "$sysroot/usr/share/llhttp/llhttp.c"
        package_of "$sysroot/usr/include/msgpack/pack.h"
    } | sort -u | add_licenses
    check_programs
    add_dpkg_records
    print_sbom >"$bundle/licenses/sbom.cdx.json"
    install -m 644 deploy/archive/NOTICE "$bundle"
    install -m 755 deploy/archive/install "$bundle"
    install -D -m 755 -t "$bundle/libexec" deploy/archive/{services,try-programs}
    install -m 644 deploy/upgrade/check.sh "$bundle/libexec/check-upgrade.sh"
    install -m 644 deploy/install/taken-ports.sh "$bundle/libexec"
    # The installer copies only these files.
    : >"$bundle/manifest"
    find "$bundle" ! -type d -printf '%P\n' | LC_ALL=C sort -o "$bundle/manifest"
}
