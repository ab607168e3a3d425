# An apt beside the machine's own, to fetch packages of other Debian releases and machines; sourced after common.sh.
# Nothing is installed, and the machine's own apt knows nothing of it.

# private_apt FOLDER ARCHITECTURE SUITE [security]: makes it there, from the archive that this machine uses. From then
# on apt's commands of this shell go to it. With 'security', it also has the security updates if this machine has them.
private_apt() {
  local folder=$1 archive
  archive=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | head -n 1)
  [ -n "$archive" ] || die "this machine's apt knows no archive of Debian to fetch packages from"
  mkdir -p "$folder"/{lists,archives,parts}/partial
  : >"$folder/status"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $archive $3 main" >"$folder/sources.list"
  if [ "${4:-}" = security ]; then
    archive=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian-Security' | head -n 1)
    [ -z "$archive" ] ||
      echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $archive $3-security main" >>"$folder/sources.list"
  fi
  cat >"$folder/conf" <<TEXT
APT::Architecture "$2";
APT::Architectures { "$2"; };
APT::Sandbox::User "root";
Dir::State "$folder";
Dir::State::status "$folder/status";
Dir::Cache "$folder";
Dir::Etc::sourcelist "$folder/sources.list";
Dir::Etc::sourceparts "$folder/parts";
Dir::Etc::preferences "$folder/none";
Dir::Etc::preferencesparts "$folder/parts";
Acquire::Languages "none";
Acquire::Retries "0";
Acquire::http::Timeout "10";
TEXT
  export APT_CONFIG=$folder/conf
  apt-get -qq update
}
