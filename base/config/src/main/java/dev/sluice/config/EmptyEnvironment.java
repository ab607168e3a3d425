package dev.sluice.config;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A {@link ConfigEnvironment} without interfaces, users, files or variables. {@link
 * ParsedServiceBlock} parses untrusted text with it, so that the diagnostics reveal nothing about
 * the real host.
 */
final class EmptyEnvironment implements ConfigEnvironment {
  @Override
  public boolean interfaceExists(String name) {
    return false;
  }

  @Override
  public boolean userExists(String user) {
    return false;
  }

  @Override
  public boolean groupExists(String group) {
    return false;
  }

  @Override
  public String currentUser() {
    return "";
  }

  @Override
  public Optional<String> environmentVariable(String name) {
    return Optional.empty();
  }

  @Override
  public String configId() {
    return "";
  }

  @Override
  public FileSecurityFacts file(Path path) {
    return FileSecurityFacts.absent();
  }

  @Override
  public List<Path> searchPath() {
    return List.of();
  }

  @Override
  public Optional<InetAddress> resolve(String hostName) {
    return Optional.empty();
  }

  @Override
  public Optional<Integer> routeName(Iproute2Directories directories, String kind, String name) {
    return Optional.empty();
  }
}
