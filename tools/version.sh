# shellcheck shell=bash
# Identifies the sources (docs/development/packaging.md#versions). Sourced after common.sh.
: "${root:?}"

in_git() { git --no-optional-locks -c safe.directory='*' -c log.showSignature=false -C "$root" "$@"; }

# An archive that is unpacked inside another repository must not get that repository's commit.
is_checkout() { [ -e "$root/.git" ] && in_git rev-parse -q --verify HEAD >/dev/null 2>&1; }

# Untracked files in the top folder, such as nohup.out, are in no build.
is_modified() {
  is_checkout && [ -n "$(in_git status --porcelain --untracked-files=no && in_git ls-files -o --exclude-standard '*/*')" ]
}

# commit_field H|T|ct|s: prints the commit's hash, tree, time or subject; nothing for a plain copy of the files.
commit_field() {
  if is_checkout; then
    in_git log -1 "--format=%$1"
  elif [ -e "$root/packaging/commit" ]; then
    sed -n "s/^$1 \([^$].*\)/\1/p" "$root/packaging/commit"
  fi
}

# Prints the commit as 'sluice version' shows it, or an empty line.
source_commit() { echo "$(commit_field H)$(! is_modified || echo -modified)"; }

source_time() { commit_field ct | grep . || stat -c %Y "$root/pom.xml"; }

# release_subject VERSION TREE
release_subject() { echo "build: release $1, tree ${2:0:12}"; }

# Archives and some clones have no tags, so the subject marks a release. The tree in it excludes amended and rebased
# copies of that commit.
is_release_commit() { [ "$(commit_field s)" = "$(release_subject "$(revision)" "$(commit_field T)")" ]; }

# The time comes first, because an archive or a shallow clone cannot count its commits. The count orders the commits
# of one second, which a rebase makes. For dpkg and rpm, '~' sorts before the release, and '+' after it.
package_version() {
  local version hash count=0 suffix
  version=$(revision) hash=$(commit_field H)
  ! is_checkout || count=$(in_git rev-list --count HEAD)
  suffix=$(date -u -d "@$(source_time)" +%Y%m%d%H%M%S).$count${hash:+.g${hash:0:9}}
  ! is_modified || suffix+=.modified
  if [[ $version == *-SNAPSHOT ]]; then
    echo "${version%-SNAPSHOT}~$suffix"
  elif is_release_commit && ! is_modified; then
    echo "$version"
  else
    echo "$version+$suffix"
  fi
}
