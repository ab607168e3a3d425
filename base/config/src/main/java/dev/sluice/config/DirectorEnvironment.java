package dev.sluice.config;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A director's machine, seen from another one. Its interfaces, users and files are assumed to
 * exist, because only the director itself can tell.
 */
record DirectorEnvironment(ConfigEnvironment here, String configId) implements ConfigEnvironment {
  @Override
  public boolean isRemote() {
    return true;
  }

  @Override
  public boolean interfaceExists(String name) {
    return true;
  }

  @Override
  public boolean userExists(String user) {
    return true;
  }

  @Override
  public boolean groupExists(String group) {
    return true;
  }

  @Override
  public String currentUser() {
    return "root";
  }

  @Override
  public Optional<String> environmentVariable(String name) {
    return here.environmentVariable(name);
  }

  @Override
  public FileFacts file(Path path) {
    return FileFacts.safeExecutable();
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
  public Optional<Integer> routeName(String kind, String name) {
    return here.routeName(kind, name);
  }
}
