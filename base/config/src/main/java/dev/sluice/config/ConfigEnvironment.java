package dev.sluice.config;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.pem.SslFileProblem;
import dev.sluice.linux.HeapLimit;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the facts about the host that the configuration parser needs: interfaces, users, files,
 * environment variables and name resolution.
 *
 * <p>{@link #ofThisHost()} queries the real host. The other factories return substitutes, for
 * checking a file that is meant for another host or for the simulator. Tests supply fixed values.
 */
public interface ConfigEnvironment {

  /** Whether a network interface of this name exists. */
  boolean interfaceExists(String name);

  /**
   * Returns the IPv4 addresses of an interface in the kernel's order, or an empty list if none is
   * known.
   */
  default List<InetAddress> ipv4Addresses(String interfaceName) {
    return List.of();
  }

  /** Returns the host's usable IPv4 and IPv6 addresses, except those that VRRP has added. */
  default List<HostAddress> hostAddresses() {
    return List.of();
  }

  /** Returns the subnets of the {@link #hostAddresses}. */
  default List<Net> hostNetworks() {
    return hostAddresses().stream().map(a -> Net.around(a.address(), a.prefixLength())).toList();
  }

  /**
   * Returns whether this environment is a substitute for another host, the director named {@link
   * #configId}.
   */
  default boolean isRemote() {
    return false;
  }

  /** Whether a user of this name exists. */
  boolean userExists(String user);

  /** Whether a group of this name exists. */
  boolean groupExists(String group);

  /** Returns the name of the user that this process runs as. */
  String currentUser();

  /** A variable of the environment, for {@code ${_ENV NAME}}. */
  Optional<String> environmentVariable(String name);

  /**
   * Returns the ID that conditional lines ({@code @ID}) are compared with: the value of option
   * {@code -i}, or else the short host name.
   */
  String configId();

  /** Facts about a file, without opening it. */
  FileSecurityFacts file(Path path);

  /**
   * Returns the first part of a script for inspection, or an empty string if the file is not a
   * script or is not read.
   */
  default String readScriptPrefix(Path script) {
    return "";
  }

  /** Whether the daemon is started as {@code keepalived}, so that scripts find it by that name. */
  default boolean startedAsKeepalived() {
    return false;
  }

  /** Returns the rights of the daemon that will run the file, or empty if it has root's. */
  default Optional<Confinement> confinement() {
    return Optional.empty();
  }

  /**
   * Returns a second configuration file that a daemon started with {@code file} must read too. This
   * applies when sluice replaces keepalived's service, which has both sluice.conf and
   * keepalived.conf.
   */
  default Optional<Path> companionOf(String file) {
    return Optional.empty();
  }

  /**
   * Returns why an executable program cannot run. The result is empty if the program can run, or if
   * this environment does not examine files.
   */
  default Optional<Defect> findDefect(String program) {
    return Optional.empty();
  }

  /** What is wrong with a program, in a sentence that names it, and how to fix that. */
  record Defect(String cause, String remedy) {}

  /** Whether a file's mode lets every user read it. */
  default boolean othersMayRead(Path path) {
    return false;
  }

  /**
   * Returns the problems with the files of the {@code SSL} block. The list is empty if there are
   * none, or if this environment does not examine files.
   */
  default List<SslFileProblem> findSslProblems(ClientCertificate ssl) {
    return List.of();
  }

  /**
   * Returns why these files do not yield a usable TLS certificate and key. The result is empty if
   * they do, or if this environment does not examine files.
   *
   * @param key the key file, or null if the certificate file also contains the key
   */
  default Optional<String> identityFault(String certificate, @Nullable String key) {
    return Optional.empty();
  }

  /** Returns the source ports that full NAT may allocate on this host. */
  default FullNatPortRange fullNatPorts() {
    return FullNatPortRange.DEFAULT;
  }

  /** Whether the address is on an interface of this machine. */
  default boolean isHostAddress(InetAddress address) {
    return false;
  }

  /**
   * Returns the target and the ownership of a symbolic link, or empty if the path is not a link.
   */
  default Optional<Link> link(Path path) {
    return Optional.empty();
  }

  /**
   * A symbolic link.
   *
   * @param target the target as stored in the link, often relative to the link's directory
   * @param ownerRoot whether root owns the link
   */
  record Link(Path target, boolean ownerRoot) {}

  /** The folders in which a command without a slash is looked for, in order. */
  List<Path> searchPath();

  /** The address of a host name; empty when it cannot be resolved. */
  Optional<InetAddress> resolve(String hostName);

  /**
   * Returns the number that iproute2 assigns to a name. {@code kind} is the file that lists such
   * names, such as {@code rt_tables} or {@code rt_scopes}.
   */
  Optional<Integer> routeName(Iproute2Directories directories, String kind, String name);

  /** Returns the routing table of a VRF, or empty if no VRF has this name. */
  default Optional<Integer> vrfTable(String name) {
    return Optional.empty();
  }

  /**
   * Returns a substitute for another director of the cluster, whose interfaces, users and files are
   * assumed to exist.
   */
  static ConfigEnvironment ofDirector(String name) {
    return new StandInEnvironment(ofThisHost(), name, "root", true);
  }

  /**
   * Returns an environment with this host's users and files, in which every interface is assumed to
   * exist.
   */
  static ConfigEnvironment withEveryInterface(String configId) {
    ConfigEnvironment here = ofThisHost(configId);
    return new StandInEnvironment(here, configId, here.currentUser(), false);
  }

  /** A machine with every interface, and no files, names or variables. */
  static ConfigEnvironment simulated() {
    return new StandInEnvironment(new EmptyEnvironment(), "simulated", "root", false);
  }

  /** This machine, with its short host name as configuration id. */
  static ConfigEnvironment ofThisHost() {
    return new HostEnvironment(null);
  }

  /**
   * Returns the environment of this host with the given configuration ID (keepalived's {@code -i}).
   *
   * @param configId the ID, or null for the short host name
   */
  static ConfigEnvironment ofThisHost(@Nullable String configId) {
    return new HostEnvironment(configId);
  }

  /** Returns the heap into which the configuration must fit. */
  default HeapLimit heapLimit() {
    return HeapLimit.OF_PROCESS;
  }

  /** Returns whether this host routes IPv6 packets. */
  default boolean forwardsIpv6() {
    return false;
  }
}
