package dev.sluice.config;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.pem.SslProblem;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Access to the machine for the parser. Tests answer from a table. */
public interface ConfigEnvironment {

  /** Whether a network interface of this name exists. */
  boolean interfaceExists(String name);

  /** The IPv4 addresses of a network interface, in the kernel's order; empty: none is known. */
  default List<InetAddress> ipv4Addresses(String interfaceName) {
    return List.of();
  }

  /** The usable addresses of both families, without those that VRRP has added. */
  default List<OwnAddress> ownAddresses() {
    return List.of();
  }

  /** Whether this stands in for the director called {@link #configId}, on another machine. */
  default boolean isRemote() {
    return false;
  }

  /** Whether a user of this name exists. */
  boolean userExists(String user);

  /** Whether a group of this name exists. */
  boolean groupExists(String group);

  /** The name of the user we run as. */
  String currentUser();

  /** A variable of the environment, for {@code ${_ENV NAME}}. */
  Optional<String> environmentVariable(String name);

  /** The id for conditional lines: option {@code -i}, else the short host name. */
  String configId();

  /** Facts about a file, without opening it. */
  FileFacts file(Path path);

  /** The first lines of a script, for a look at what it does; empty: it is none, or not read. */
  default String beginning(Path script) {
    return "";
  }

  /** Whether the daemon is started as {@code keepalived}, so that scripts find it by that name. */
  default boolean startedAsKeepalived() {
    return false;
  }

  /** The service's other file, if the daemon that starts with this one is to run it, too. */
  default Optional<Path> companionOf(String file) {
    return Optional.empty();
  }

  /** Why an executable program cannot run; empty: it can, or it is not examined. */
  default Optional<Defect> defect(String program) {
    return Optional.empty();
  }

  /** What is wrong with a program, in a sentence that names it, and how to fix that. */
  record Defect(String cause, String remedy) {}

  /** Whether a file's mode lets every user read it. */
  default boolean othersMayRead(Path path) {
    return false;
  }

  /** What is wrong with the files of {@code SSL}; empty: nothing, or they are not looked at. */
  default List<SslProblem> problems(ClientCertificate ssl) {
    return List.of();
  }

  /**
   * Why these files give no certificate to show; empty: they do, or they are not looked at.
   *
   * @param key null: the first file has the key, too
   */
  default Optional<String> identityFault(String certificate, @Nullable String key) {
    return Optional.empty();
  }

  /** The ports that this machine leaves to full NAT. */
  default PortRange fullNatPorts() {
    return PortRange.DEFAULT;
  }

  /** Whether the address is on an interface of this machine. */
  default boolean isOwn(InetAddress address) {
    return false;
  }

  /** The target of a symbolic link, and whether root made it; empty for everything else. */
  default Optional<Link> link(Path path) {
    return Optional.empty();
  }

  /**
   * A symbolic link.
   *
   * @param target as the link says it, often relative to its directory
   * @param ownerRoot whether nobody but root may make it lead elsewhere
   */
  record Link(Path target, boolean ownerRoot) {}

  /** The folders in which a command without a slash is looked for, in order. */
  List<Path> searchPath();

  /** The address of a host name; empty when it cannot be resolved. */
  Optional<InetAddress> resolve(String hostName);

  /** Names that iproute2 gives numbers: kind is {@code rt_tables}, {@code rt_scopes}… */
  Optional<Integer> routeName(RouteDirectories directories, String kind, String name);

  /** The routing table of a VRF; empty: there is no VRF of this name. */
  default Optional<Integer> vrfTable(String name) {
    return Optional.empty();
  }

  /** A director of a cluster, whose interfaces, users and files are assumed to exist. */
  static ConfigEnvironment ofDirector(String name) {
    return new StandInEnvironment(ofThisMachine(), name, "root", true);
  }

  /** This machine's users and files, with every interface that a configuration names. */
  static ConfigEnvironment withEveryInterface(String configId) {
    ConfigEnvironment here = ofThisMachine(configId);
    return new StandInEnvironment(here, configId, here.currentUser(), false);
  }

  /** A machine with every interface, and no files, names or variables. */
  static ConfigEnvironment simulated() {
    return new StandInEnvironment(new EmptyEnvironment(), "simulated", "root", false);
  }

  /** This machine, with its short host name as configuration id. */
  static ConfigEnvironment ofThisMachine() {
    return new HostEnvironment(null);
  }

  /**
   * This machine, with a configuration id (keepalived's {@code -i}).
   *
   * @param configId null: the short host name
   */
  static ConfigEnvironment ofThisMachine(@Nullable String configId) {
    return new HostEnvironment(configId);
  }
}
