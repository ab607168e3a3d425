package dev.sluice.sim.story;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.FileFacts;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A machine with every interface, and no files, names or variables. */
public final class BareEnvironment implements ConfigEnvironment {
  /** It has no state. */
  public BareEnvironment() {}

  @Override
  public boolean interfaceExists(String name) {
    return true;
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
    return "root";
  }

  @Override
  public Optional<String> environmentVariable(String name) {
    return Optional.empty();
  }

  @Override
  public String configId() {
    return "simulated";
  }

  @Override
  public FileFacts file(Path path) {
    return FileFacts.absent();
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
  public Optional<Integer> routeName(String kind, String name) {
    return Optional.empty();
  }
}
