# shellcheck shell=bash
# Reads tests/releases.txt. Call these functions from the repository root.

# Prints the name of each release, oldest first.
list_releases() {
    awk '/^[^#]/ { print $1 }' tests/releases.txt
}

# commit_of NAME: prints the commit of a release. Any other name is taken to be a commit already.
commit_of() {
    awk -v name="$1" '$1 == name { commit = $2 } END { print commit ? commit : name }' tests/releases.txt
}

# has_release NAME: true if the Git history has it, which a shallow clone or a source archive does not.
has_release() {
    git cat-file -e "$(commit_of "$1")" 2>/dev/null
}
