package dev.sluice.cli.doctor;

import dev.sluice.cli.doctor.HostFacts.Bpf;
import dev.sluice.cli.doctor.HostFacts.CheckedFile;
import dev.sluice.cli.doctor.HostFacts.Device;
import dev.sluice.cli.doctor.HostFacts.KeepalivedProcess;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.plane.KernelIpvsSettings;
import dev.sluice.diagnose.firewall.Firewall;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.diagnose.otherdaemons.OtherDaemon;
import dev.sluice.diagnose.otherdaemons.OtherDaemonConfigFile;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Ipv6DefaultRoutes;
import dev.sluice.linux.KernelVersion;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceTopology;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.process.HostToolRunner;
import dev.sluice.linux.process.ProcfsProcesses;
import dev.sluice.linux.process.ThreadScheduling;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the {@link HostFacts} for {@code sluice doctor} from {@code /proc}, {@code /sys}, netlink
 * and tools such as ethtool. It inspects the network namespace of the calling thread, and changes
 * nothing.
 */
public final class HostProbe {
  private static final List<String> CLOCK_DAEMONS =
      List.of("chronyd", "ntpd", "systemd-timesyn", "ptp4l", "openntpd");

  /**
   * The directories that are searched for libbpf. sluice's packages install it next to the JVM's
   * own libraries.
   */
  private static final List<String> LIBRARY_DIRECTORIES =
      List.of(
          System.getProperty("java.home") + "/lib",
          "/usr/lib",
          "/usr/lib64",
          "/lib",
          "/lib64",
          "/usr/local/lib",
          "/usr/local/lib64");

  private static final Path KEEPALIVED_DEFAULT = Path.of("/etc/keepalived/keepalived.conf");

  private HostProbe() {}

  /**
   * Gathers all facts, which takes a fraction of a second.
   *
   * @param file supplies the configuration to check the host against, or null
   */
  static HostFacts probe(HostNetworkState kernel, @Nullable Supplier<CheckedFile> file) {
    List<Link> links = kernel.links();
    var stack = new InterfaceTopology(links);
    List<Device> devices =
        links.stream()
            .filter(l -> !l.loopback())
            .map(l -> device(l, stack.carriesVlans(l) || stack.receiver(l).isPresent()))
            .toList();
    List<Long> processes = ConflictingDaemonFinder.processes();
    String release = Sysctl.read("kernel.osrelease").orElse("unknown");
    return new HostFacts(
        release,
        Capabilities.all().stream().map(Enum::name).collect(Collectors.toSet()),
        bpf(release),
        libbpf(),
        devices,
        kernel,
        Ipv6DefaultRoutes.read(),
        findKeepalivedProcesses(processes),
        KernelIpvsTable.parse(lines(Path.of("/proc/net/ip_vs"))),
        KernelIpvsSettings.changed(),
        Firewall.read(),
        clockDaemon(processes),
        lines(Path.of("/etc/group")).stream().anyMatch(l -> l.startsWith("sluice:")),
        file == null ? null : file.get());
  }

  /** Starts to read a file, so that the host can be probed meanwhile. */
  static @Nullable Supplier<CheckedFile> startLoading(@Nullable Path file) {
    return file == null ? null : Background.start(() -> new CheckedFile(file, load(file)));
  }

  static LoadResult load(Path file) {
    return ConfigLoader.load(file, ConfigEnvironment.ofThisHost());
  }

  private static Bpf bpf(String release) {
    List<String> mounts = lines(Path.of("/proc/self/mounts"));
    String mounted =
        mounts.stream()
            .map(l -> l.split(" ", 4))
            .filter(w -> w.length > 3 && w[2].equals("bpf"))
            .map(w -> w[1])
            .findFirst()
            .orElse(null);
    return new Bpf(
        // This sysctl exists if and only if the kernel has bpf(2).
        Sysctl.read("kernel.unprivileged_bpf_disabled").isPresent(),
        Files.exists(Path.of("/sys/kernel/btf/vmlinux")),
        lines(Path.of("/proc/filesystems")).stream().anyMatch(l -> l.endsWith("\tbpf")),
        mounted,
        KernelVersion.parse(release).atLeast(6, 6) || hasFunction("tcx_prog_attach"),
        hasFunction("bpf_skb_ct_lookup"),
        !Sysctl.read("net.core.bpf_jit_enable").orElse("1").equals("0"));
  }

  /**
   * Returns whether {@code /proc/kallsyms} lists the function. Returns false if that file cannot be
   * read.
   */
  private static boolean hasFunction(String name) {
    String builtIn = " " + name;
    String inModule = builtIn + "\t";
    try (Stream<String> symbols = Files.lines(Path.of("/proc/kallsyms"))) {
      return symbols.anyMatch(l -> l.endsWith(builtIn) || l.contains(inModule));
    } catch (IOException | UncheckedIOException e) {
      return false;
    }
  }

  /** Returns whether conntrack is loaded as a module. A built-in one has no such file. */
  static boolean isConntrackModule() {
    return Files.exists(Path.of("/sys/module/nf_conntrack/initstate"));
  }

  private static @Nullable String libbpf() {
    for (String directory : LIBRARY_DIRECTORIES) {
      try (Stream<Path> inside = Files.find(Path.of(directory), 2, (p, a) -> isLibbpf(p))) {
        Path found = inside.findFirst().orElse(null);
        if (found != null) {
          return found.toString();
        }
      } catch (IOException | UncheckedIOException e) {
        // This directory does not exist here, or cannot be read.
      }
    }
    return null;
  }

  private static boolean isLibbpf(Path path) {
    return path.endsWith("libbpf.so.1");
  }

  private static Device device(Link link, boolean stacked) {
    String driver = null;
    try {
      Path to = Path.of("/sys/class/net", link.name(), "device", "driver");
      driver = Files.exists(to) ? String.valueOf(to.toRealPath().getFileName()) : null;
    } catch (IOException e) {
      // The device has disappeared meanwhile.
    }
    // /sys shows the devices of the namespace in which it was mounted, so a device of the same name
    // there may be another one. Netlink therefore decides whether the device is virtual.
    boolean virtual = link.kind() != null;
    return new Device(
        link.name(),
        virtual ? null : driver,
        link.up(),
        link.mtu(),
        features(link.name()),
        stacked);
  }

  /** Returns the features that ethtool(8) shows as on, or null if ethtool is not installed. */
  private static @Nullable Set<String> features(String device) {
    List<String> lines = HostToolRunner.lines("ethtool", "-k", device);
    if (lines == null) {
      return null;
    }
    Set<String> on = new HashSet<>();
    for (String line : lines) {
      String[] words = line.strip().split(": ", 2);
      if (words.length == 2 && words[1].startsWith("on")) {
        on.add(words[0]);
      }
    }
    return on;
  }

  static String nameOf(long pid) {
    List<String> lines = lines(Path.of("/proc/" + pid + "/comm"));
    return lines.isEmpty() ? "" : lines.getFirst();
  }

  private static @Nullable String clockDaemon(List<Long> processes) {
    for (long pid : processes) {
      String name = nameOf(pid);
      if (CLOCK_DAEMONS.contains(name)) {
        return name;
      }
    }
    return null;
  }

  /**
   * Returns the keepalived daemons in this network namespace. Their child processes are omitted.
   */
  private static List<KeepalivedProcess> findKeepalivedProcesses(List<Long> processes) {
    List<Long> pids =
        processes.stream()
            .filter(p -> ProcfsProcesses.trustedProgram(p).equals(Optional.of("keepalived")))
            .toList();
    List<KeepalivedProcess> routers = new ArrayList<>();
    for (long pid : pids) {
      if (!pids.contains(ConflictingDaemonFinder.parent(pid)) && sameNamespace(pid)) {
        OtherDaemon keepalived = OtherDaemon.of(pid);
        Path file = keepalived == null ? KEEPALIVED_DEFAULT : keepalived.file();
        OtherDaemonConfigFile seen = OtherDaemonConfigFile.read(pid, file);
        routers.add(new KeepalivedProcess(pid, file, seen == null ? null : seen.load()));
      }
    }
    return routers;
  }

  static boolean sameNamespace(long pid) {
    try {
      return NetworkNamespace.inode(Path.of("/proc/" + pid + "/ns/net"))
          == NetworkNamespace.currentInode();
    } catch (UncheckedIOException e) {
      return false;
    }
  }

  /** Tests whether real-time scheduling is permitted, by requesting it on a short-lived thread. */
  static boolean isRealTimePermitted() {
    var permitted = new AtomicBoolean();
    Thread attempt = Thread.ofPlatform().start(() -> permitted.set(ThreadScheduling.roundRobin(1)));
    try {
      attempt.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return permitted.get();
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file, StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return List.of();
    }
  }
}
