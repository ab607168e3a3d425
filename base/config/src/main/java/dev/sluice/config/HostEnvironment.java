package dev.sluice.config;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.pem.SslFileProblem;
import dev.sluice.config.pem.TlsIdentity;
import dev.sluice.linux.LimitedFile;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.process.ScriptDefect;
import dev.sluice.linux.process.ScriptEnvironment;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ConfigEnvironment} of the host on which this process runs. It reads the file system,
 * /proc and netlink on the caller's thread. Interfaces, users and similar tables are cached for the
 * life of the instance, so each load needs a new instance.
 */
final class HostEnvironment implements ConfigEnvironment {
  private static final int MAX_SCRIPT_PREFIX_BYTES = 65_536;

  private final String configId;
  private final Map<String, Boolean> interfaces = new HashMap<>();
  private final Map<List<Path>, Map<String, Integer>> routeNames = new HashMap<>();
  private @Nullable Map<String, List<InetAddress>> addresses;
  private @Nullable Map<String, String> usersById;
  private @Nullable Set<String> groups;
  private @Nullable List<HostAddress> hostAddresses;

  HostEnvironment(@Nullable String configId) {
    this.configId = configId != null ? configId : shortHostName();
  }

  @Override
  public boolean interfaceExists(String name) {
    return interfaces.computeIfAbsent(name, HostEnvironment::lookUpInterface);
  }

  /**
   * Looks for the device in the calling thread's network namespace. /sys is only the fallback,
   * because it may show another namespace.
   */
  private static boolean lookUpInterface(String name) {
    if (name.isEmpty() || name.indexOf('/') >= 0 || name.equals(".") || name.equals("..")) {
      return false;
    }
    try (var lines = Files.lines(Path.of("/proc/thread-self/net/dev"), StandardCharsets.UTF_8)) {
      // /proc/net would show the namespace of the process's first thread, which never switches.
      return lines.anyMatch(line -> line.strip().startsWith(name + ":"));
    } catch (IOException | java.io.UncheckedIOException e) {
      return Files.isDirectory(Path.of("/sys/class/net", name));
    }
  }

  @Override
  public List<InetAddress> ipv4Addresses(String interfaceName) {
    if (addresses == null) {
      addresses = readAddresses();
    }
    return addresses.getOrDefault(interfaceName, List.of());
  }

  /**
   * Reads the IPv4 addresses of all interfaces at once, because each kernel query returns all
   * addresses anyway, and there may be thousands.
   */
  private static Map<String, List<InetAddress>> readAddresses() {
    try (var all = NetworkInterface.networkInterfaces()) {
      return all.collect(
          Collectors.toMap(
              NetworkInterface::getName,
              one -> one.inetAddresses().filter(Inet4Address.class::isInstance).toList(),
              (first, _) -> first));
    } catch (SocketException e) {
      return Map.of(); // no diagnostics about addresses then
    }
  }

  /**
   * Reads the addresses through netlink, because the JDK takes IPv6 addresses from the namespace of
   * the process's first thread.
   */
  @Override
  public List<HostAddress> hostAddresses() {
    if (hostAddresses == null) {
      try (RtnetlinkClient kernel = RtnetlinkClient.open()) {
        Map<Integer, String> names = new HashMap<>();
        kernel.links().forEach(link -> names.put(link.index(), link.name()));
        List<HostAddress> found = new ArrayList<>();
        for (InterfaceAddress entry : kernel.addresses()) {
          String name = names.get(entry.ifindex());
          if (name != null && entry.usable() && !entry.movable()) {
            found.add(new HostAddress(name, entry.address(), entry.prefixLength()));
          }
        }
        hostAddresses = List.copyOf(found);
      }
    }
    return hostAddresses;
  }

  @Override
  public boolean userExists(String user) {
    return users().containsValue(user);
  }

  @Override
  public boolean groupExists(String group) {
    if (groups == null) {
      groups = new HashSet<>();
      for (String line : read(Path.of("/etc/group"))) {
        groups.add(line.split(":", 2)[0]);
      }
    }
    return groups.contains(group);
  }

  @Override
  public String currentUser() {
    String name = System.getProperty("user.name");
    return name == null ? "root" : name;
  }

  private Map<String, String> users() {
    if (usersById == null) {
      usersById = new HashMap<>();
      for (String line : read(Path.of("/etc/passwd"))) {
        String[] fields = line.split(":", 4);
        if (fields.length == 4) {
          usersById.put(fields[2] + ":" + fields[0], fields[0]);
        }
      }
    }
    return usersById;
  }

  @Override
  public Optional<String> environmentVariable(String name) {
    return Optional.ofNullable(System.getenv(name));
  }

  @Override
  public String configId() {
    return configId;
  }

  @Override
  public Optional<Link> link(Path path) {
    try {
      if (!Files.isSymbolicLink(path)) {
        return Optional.empty();
      }
      Object owner = Files.getAttribute(path, "unix:uid", LinkOption.NOFOLLOW_LINKS);
      return Optional.of(new Link(Files.readSymbolicLink(path), Integer.valueOf(0).equals(owner)));
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  @Override
  public FileSecurityFacts file(Path path) {
    try {
      if (!Files.exists(path)) {
        return FileSecurityFacts.absent();
      }
      boolean link = Files.isSymbolicLink(path);
      int mode = (Integer) Files.getAttribute(path, "unix:mode");
      boolean root = Integer.valueOf(0).equals(Files.getAttribute(path, "unix:uid"));
      // A sticky directory counts as safe even if world-writable: others cannot replace its files.
      boolean sticky = Files.isDirectory(path) && (mode & 01000) != 0;
      boolean others = !root || ((mode & 022) != 0 && !sticky);
      return new FileSecurityFacts(
          true,
          Files.isRegularFile(path),
          Files.isDirectory(path),
          (mode & 0111) != 0,
          link,
          root,
          others);
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return FileSecurityFacts.absent();
    }
  }

  @Override
  public String readScriptPrefix(Path script) {
    // Files of /proc have no size, and reading one may block.
    if (!Files.isRegularFile(script) || script.toFile().length() == 0) {
      return "";
    }
    try (var in = Files.newInputStream(script)) {
      String text = new String(in.readNBytes(MAX_SCRIPT_PREFIX_BYTES), StandardCharsets.ISO_8859_1);
      return text.startsWith("#!") || text.indexOf(0) < 0 ? text : "";
    } catch (IOException e) {
      return "";
    }
  }

  @Override
  public boolean startedAsKeepalived() {
    return KeepalivedCompat.hasName();
  }

  @Override
  public Optional<Confinement> confinement() {
    return Confinement.assumed();
  }

  @Override
  public Optional<Path> companionOf(String file) {
    return KeepalivedCompat.companionOf(file);
  }

  @Override
  public Optional<Defect> findDefect(String program) {
    return ScriptDefect.find(program, ScriptEnvironment.inherited().get("PATH"))
        .map(found -> new Defect(found.cause(), found.remedy()));
  }

  @Override
  public boolean othersMayRead(Path path) {
    try {
      return ((Integer) Files.getAttribute(path, "unix:mode") & 04) != 0;
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return false;
    }
  }

  @Override
  public List<SslFileProblem> findSslProblems(ClientCertificate ssl) {
    return SslFileProblem.of(ssl, Instant.now());
  }

  @Override
  public Optional<String> identityFault(String certificate, @Nullable String key) {
    return TlsIdentity.fault(certificate, key);
  }

  @Override
  public FullNatPortRange fullNatPorts() {
    return FullNatPortRange.ofThisNamespace();
  }

  @Override
  public boolean isHostAddress(InetAddress address) {
    try {
      return NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException e) {
      return false;
    }
  }

  @Override
  public List<Path> searchPath() {
    return List.of(
        Path.of("/usr/local/sbin"),
        Path.of("/usr/local/bin"),
        Path.of("/usr/sbin"),
        Path.of("/usr/bin"),
        Path.of("/sbin"),
        Path.of("/bin"));
  }

  @Override
  public Optional<InetAddress> resolve(String hostName) {
    try {
      return Optional.of(InetAddress.getByName(hostName));
    } catch (UnknownHostException | SecurityException e) {
      return Optional.empty();
    }
  }

  @Override
  public Optional<Integer> routeName(Iproute2Directories directories, String kind, String name) {
    return Optional.ofNullable(
        routeNames
            .computeIfAbsent(directories.candidatePaths(kind), HostEnvironment::readRouteNames)
            .get(name));
  }

  @Override
  public Optional<Integer> vrfTable(String name) {
    if (!interfaceExists(name)) {
      return Optional.empty();
    }
    try (RtnetlinkClient kernel = RtnetlinkClient.open()) {
      return kernel.link(name).map(link -> link.vrfTable()).filter(table -> table != 0);
    }
  }

  private static Map<String, Integer> readRouteNames(List<Path> files) {
    Map<String, Integer> names = new HashMap<>();
    for (Path file : files.stream().flatMap(HostEnvironment::withDropIns).toList()) {
      for (String line : read(file)) {
        String[] fields = line.strip().split("\\s+", 3);
        if (fields.length >= 2 && !fields[0].startsWith("#")) {
          try {
            names.putIfAbsent(fields[1], Integer.decode(fields[0]));
          } catch (NumberFormatException e) {
            // Lines that do not begin with a number are ignored.
          }
        }
      }
    }
    return names;
  }

  /** Returns a file followed by its drop-in files, such as {@code rt_tables.d/*.conf}. */
  private static Stream<Path> withDropIns(Path file) {
    List<Path> more = new ArrayList<>();
    try (var found = Files.newDirectoryStream(Path.of(file + ".d"), "[!.]*.conf")) {
      found.forEach(more::add);
    } catch (IOException | DirectoryIteratorException _) {
      // Few files have such a directory.
    }
    return Stream.concat(Stream.of(file), more.stream().sorted());
  }

  private static List<String> read(Path file) {
    try {
      return Files.isRegularFile(file, new LinkOption[0])
          ? new String(LimitedFile.read(file), StandardCharsets.ISO_8859_1).lines().toList()
          : List.of();
    } catch (IOException | InvalidPathException e) {
      return List.of();
    }
  }

  private static String shortHostName() {
    String name = "localhost";
    List<String> lines = read(Path.of("/proc/sys/kernel/hostname"));
    if (!lines.isEmpty() && !lines.get(0).isBlank()) {
      name = lines.get(0).strip();
    }
    int dot = name.indexOf('.');
    return dot > 0 ? name.substring(0, dot) : name;
  }

  @Override
  public boolean forwardsIpv6() {
    return !Sysctl.read("net.ipv6.conf.all.forwarding").orElse("0").equals("0");
  }
}
