package dev.sluice.config;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A {@link ConfigEnvironment} for checking a file that was written for another host. Every
 * interface is assumed to exist, and no address is known. Other queries are delegated to {@code
 * here}.
 *
 * @param isRemote whether users and files are assumed to exist too, because only the other host
 *     could verify them
 */
record StandInEnvironment(
    ConfigEnvironment here, String configId, String currentUser, boolean isRemote)
    implements ConfigEnvironment {
  /** The routing table that is assumed for a VRF that exists only on the other host. */
  private static final int ASSUMED_TABLE = 1;

  @Override
  public boolean interfaceExists(String name) {
    return true;
  }

  @Override
  public boolean forwardsIpv6() {
    return here.forwardsIpv6();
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
  public FileSecurityFacts file(Path path) {
    return isRemote ? FileSecurityFacts.safeExecutable() : here.file(path);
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
  public Optional<Integer> routeName(Iproute2Directories directories, String kind, String name) {
    return here.routeName(directories, kind, name);
  }

  @Override
  public Optional<Integer> vrfTable(String name) {
    return Optional.of(here.vrfTable(name).orElse(ASSUMED_TABLE));
  }
}
