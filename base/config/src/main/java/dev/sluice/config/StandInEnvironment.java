package dev.sluice.config;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The machine that a file was written for, as far as {@code here} can stand in for it. Every
 * interface exists, and no address is known.
 *
 * @param isRemote users and files are assumed to exist, too, because only that machine can tell
 */
record StandInEnvironment(
    ConfigEnvironment here, String configId, String currentUser, boolean isRemote)
    implements ConfigEnvironment {
  /** Of a VRF that only the other machine has. */
  private static final int ASSUMED_TABLE = 1;

  @Override
  public boolean interfaceExists(String name) {
    return true;
  }

  @Override
  public boolean userExists(String user) {
    return isRemote || here.userExists(user);
  }

  @Override
  public boolean groupExists(String group) {
    return isRemote || here.groupExists(group);
  }

  @Override
  public Optional<String> environmentVariable(String name) {
    return here.environmentVariable(name);
  }

  @Override
  public FileFacts file(Path path) {
    return isRemote ? FileFacts.safeExecutable() : here.file(path);
  }

  @Override
  public List<Path> searchPath() {
    return here.searchPath();
  }

  @Override
  public Optional<InetAddress> resolve(String hostName) {
    return here.resolve(hostName);
  }

  @Override
  public Optional<Integer> routeName(RouteDirectories directories, String kind, String name) {
    return here.routeName(directories, kind, name);
  }

  @Override
  public Optional<Integer> vrfTable(String name) {
    return Optional.of(here.vrfTable(name).orElse(ASSUMED_TABLE));
  }
}
