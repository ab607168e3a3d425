package dev.sluice.diagnose.otherdaemons;

import dev.sluice.api.RuntimeDir;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.process.PortOwner;
import dev.sluice.linux.process.Processes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Other daemons of this machine and network that speak VRRP: one with a router id or an address of
 * ours would fight with us for it, and hear each of our adverts as its own. Only processes of root
 * and of our own user count: others cannot have an address, whatever they are called.
 */
public final class OtherDaemons {
  private static final System.Logger LOG = System.getLogger(OtherDaemons.class.getName());
  private static final Pattern PROCESS = Pattern.compile(" \\(process ([0-9]+)\\)$");

  private OtherDaemons() {}

  /**
   * Looks for a daemon that must not run with ours; takes some milliseconds. Where that cannot be
   * done, there is none: a daemon that does not run for this would be worse.
   *
   * @return a sentence that names it, what both have, and how to end it; null: there is none
   */
  public static @Nullable String refusal(Path ours, RuntimeDir runtime) {
    try {
      return find(ours, runtime);
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot look for other daemons: {0}", e.getMessage());
      return null;
    }
  }

  private static @Nullable String find(Path ours, RuntimeDir runtime) {
    long here = 0;
    LoadResult loaded = null;
    for (OtherDaemon other : running(runtime)) {
      OtherDaemonFile theirs =
          other.vrrp() ? OtherDaemonFile.read(other.pid(), other.file()) : null;
      if (theirs == null) {
        continue;
      }
      if (here == 0) {
        Path network = Path.of("/proc/thread-self/ns/net");
        here = network(text(ours), () -> load(ours), network);
      }
      Path started = Path.of("/proc/" + other.pid() + "/ns/net");
      if (here != network(theirs.text(), theirs::load, started)) {
        continue;
      }
      loaded = loaded == null ? load(ours) : loaded;
      Configuration its = theirs.load().configuration();
      Set<String> shared = shared(its, loaded.configuration());
      if (other.runtime() != null) {
        // One daemon may hold an address while others serve a port of it each, as in Octavia.
        Set<InetAddress> peaceful = vips(its);
        peaceful.removeAll(contested(its, loaded.configuration()));
        peaceful.forEach(vip -> shared.remove("VIP " + Addresses.text(vip)));
      }
      if (!shared.isEmpty()) {
        return other.sentence(shared);
      }
    }
    return null;
  }

  private static LoadResult load(Path file) {
    return ConfigLoader.load(file, ConfigEnvironment.ofThisMachine());
  }

  private static String text(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return "";
    }
  }

  /**
   * The network namespace that a daemon works in: the one that its file names, else that in which
   * it was started.
   */
  private static long network(String text, Supplier<LoadResult> file, Path started) {
    String name =
        text.contains("net_namespace") || text.contains("include")
            ? file.get().configuration().process().networkNamespace()
            : null;
    try {
      return NetworkNamespace.inode(name == null ? started : NetworkNamespace.named(name));
    } catch (UncheckedIOException e) {
      return -1; // it has ended, or its namespace has
    }
  }

  /** Virtual addresses, and router ids on the same interface, that stand in both. */
  public static Set<String> shared(Configuration theirs, Configuration ours) {
    Set<String> shared = new TreeSet<>();
    Set<InetAddress> vips = vips(theirs);
    for (InetAddress vip : vips(ours)) {
      if (vips.contains(vip)) {
        shared.add("VIP " + Addresses.text(vip));
      }
    }
    for (VrrpInstance a : theirs.vrrpInstances()) {
      for (VrrpInstance b : ours.vrrpInstances()) {
        if (a.virtualRouterId() == b.virtualRouterId()
            && Objects.equals(a.interfaceName(), b.interfaceName())
            && Objects.equals(a.link().vrf(), b.link().vrf())) {
          shared.add("VRID " + a.virtualRouterId() + " on " + a.interfaceName());
        }
      }
    }
    return shared;
  }

  /** The virtual addresses of a configuration: of its instances, and of its services. */
  public static Set<InetAddress> vips(Configuration configuration) {
    Set<InetAddress> vips = held(configuration);
    configuration.virtualServers().forEach(s -> vips.add(s.address()));
    return vips;
  }

  /**
   * Whether another sluice, alive or killed, may have addresses in the caller's network namespace.
   */
  public static boolean mayShareNetwork(RuntimeDir ours) {
    if (Files.isDirectory(RuntimeDir.DAEMONS)
        && (!ours.asked() || ours.directory().startsWith(RuntimeDir.DAEMONS))) {
      return true;
    }
    try {
      return running(ours).stream()
          .anyMatch(other -> other.runtime() != null && isHere(other.pid()));
    } catch (RuntimeException _) {
      return true; // the safe answer
    }
  }

  private static boolean isHere(long pid) {
    try {
      return Files.isSameFile(
          Path.of("/proc/thread-self/ns/net"), Path.of("/proc/" + pid + "/ns/net"));
    } catch (IOException _) {
      return false; // it has ended
    }
  }

  /** The addresses of a configuration's instances. */
  public static Set<InetAddress> held(Configuration configuration) {
    Set<InetAddress> vips = new LinkedHashSet<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      instance.held().addresses().stream().map(VirtualAddress::address).forEach(vips::add);
      instance.held().excludedAddresses().stream().map(VirtualAddress::address).forEach(vips::add);
    }
    return vips;
  }

  /** The addresses that both hold, or at which both have the same service. */
  private static Set<InetAddress> contested(Configuration theirs, Configuration ours) {
    Set<InetAddress> both = held(theirs);
    both.retainAll(held(ours));
    var services =
        theirs.virtualServers().stream().collect(Collectors.groupingBy(VirtualServer::address));
    for (VirtualServer a : ours.virtualServers()) {
      for (VirtualServer b : services.getOrDefault(a.address(), List.of())) {
        if (a.protocol() == b.protocol()
            && (a.port() == b.port() || a.port() == 0 || b.port() == 0)) {
          both.add(a.address());
        }
      }
    }
    return both;
  }

  /**
   * The process that has a UDP port, as {@link PortOwner} names it; a daemon of sluice is "another
   * sluice (process 123)", not "java".
   */
  public static Optional<String> holder(int port) {
    return PortOwner.ofUdp(port).map(OtherDaemons::named);
  }

  static String named(String holder) {
    Matcher process = PROCESS.matcher(holder);
    if (!process.find()) {
      return holder;
    }
    long pid = Long.parseLong(process.group(1));
    if (Processes.trustedProgram(pid).isEmpty()) {
      return holder;
    }
    OtherDaemon daemon = OtherDaemon.of(pid);
    return daemon == null || daemon.runtime() == null
        ? holder
        : OtherDaemon.SLUICE + process.group();
  }

  /** All but the daemon of this runtime directory, which a start meets there. */
  private static List<OtherDaemon> running(RuntimeDir ours) {
    List<OtherDaemon> found = new ArrayList<>();
    List<Long> keepalived = new ArrayList<>();
    Set<Long> family = family();
    Map<Long, Path> directories = new HashMap<>();
    DaemonDirectories.further()
        .forEach(one -> directories.put((long) DaemonDirectories.pid(one), one.directory()));
    for (long pid : processes()) {
      String name = Processes.trustedProgram(pid).orElse("");
      boolean java = name.equals("java") && !family.contains(pid);
      if (name.equals("keepalived")) {
        keepalived.add(pid);
      }
      // The children of a keepalived have its line, too.
      if (java || (name.equals("keepalived") && !keepalived.contains(parent(pid)))) {
        OtherDaemon daemon = OtherDaemon.of(pid);
        if (daemon != null
            && !ours.directory().equals(directories.getOrDefault(pid, daemon.runtime()))) {
          found.add(daemon);
        }
      }
    }
    return found;
  }

  /** Our process and its parents: a command that goes into the background waits for its daemon. */
  private static Set<Long> family() {
    Set<Long> family = new HashSet<>();
    Optional<ProcessHandle> of = Optional.of(ProcessHandle.current());
    while (of.isPresent()) {
      family.add(of.get().pid());
      of = of.get().parent();
    }
    return family;
  }

  /** The numbers of all processes, in their order. */
  public static List<Long> processes() {
    try (Stream<Path> entries = Files.list(Path.of("/proc"))) {
      return entries
          .map(p -> String.valueOf(p.getFileName()))
          .filter(n -> n.matches("[0-9]+"))
          .map(Long::valueOf)
          .sorted()
          .toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  /** The process that started this one; 0: it has ended. */
  public static long parent(long pid) {
    return ProcessHandle.of(pid).flatMap(ProcessHandle::parent).map(ProcessHandle::pid).orElse(0L);
  }
}
