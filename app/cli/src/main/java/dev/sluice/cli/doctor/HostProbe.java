package dev.sluice.cli.doctor;

import dev.sluice.cli.doctor.HostFacts.Bpf;
import dev.sluice.cli.doctor.HostFacts.Device;
import dev.sluice.cli.doctor.HostFacts.Router;
import dev.sluice.cli.doctor.HostFacts.Subject;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.diagnose.firewall.FirewallRules;
import dev.sluice.diagnose.machine.Kernel;
import dev.sluice.diagnose.otherdaemons.OtherDaemon;
import dev.sluice.diagnose.otherdaemons.OtherDaemonFile;
import dev.sluice.diagnose.otherdaemons.OtherDaemons;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Ipv6DefaultRoutes;
import dev.sluice.linux.KernelVersion;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkStack;
import dev.sluice.linux.process.Processes;
import dev.sluice.linux.process.ProgramOutput;
import dev.sluice.linux.process.RealTime;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gathers {@link HostFacts} from this machine, in the calling thread's network namespace. */
public final class HostProbe {
  private static final List<String> CLOCK_DAEMONS =
      List.of("chronyd", "ntpd", "systemd-timesyn", "ptp4l", "openntpd");

  /** Packages bring the library beside the virtual machine's own. */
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
   * Looks at everything; takes a fraction of a second.
   *
   * @param file the configuration to judge by; null: none
   */
  static HostFacts probe(Kernel kernel, @Nullable Path file) {
    List<Link> links = kernel.links();
    var stack = new LinkStack(links);
    List<Device> devices =
        links.stream()
            .filter(l -> !l.loopback())
            .map(l -> device(l, stack.carriesVlans(l) || stack.receiver(l).isPresent()))
            .toList();
    List<Long> processes = OtherDaemons.processes();
    String release = Sysctl.read("kernel.osrelease").orElse("unknown");
    return new HostFacts(
        release,
        Capabilities.all().stream().map(Enum::name).collect(Collectors.toSet()),
        bpf(release),
        libbpf(),
        devices,
        kernel,
        Ipv6DefaultRoutes.read(),
        routers(processes),
        KernelIpvsTable.parse(lines(Path.of("/proc/net/ip_vs"))),
        FirewallRules.read(),
        clockDaemon(processes),
        lines(Path.of("/etc/group")).stream().anyMatch(l -> l.startsWith("sluice:")),
        realTime(),
        file == null ? null : new Subject(file, load(file)));
  }

  static LoadResult load(Path file) {
    return ConfigLoader.load(file, ConfigEnvironment.ofThisMachine());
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
        // The kernel has this setting exactly when it has the call.
        Sysctl.read("kernel.unprivileged_bpf_disabled").isPresent(),
        Files.exists(Path.of("/sys/kernel/btf/vmlinux")),
        lines(Path.of("/proc/filesystems")).stream().anyMatch(l -> l.endsWith("\tbpf")),
        mounted,
        hasFunction("tcx_prog_attach") || KernelVersion.parse(release).atLeast(6, 6),
        hasFunction("bpf_skb_ct_lookup"),
        !Sysctl.read("net.core.bpf_jit_enable").orElse("1").equals("0"));
  }

  /** By the kernel's own list; false where that is hidden from us. */
  private static boolean hasFunction(String name) {
    try (Stream<String> symbols = Files.lines(Path.of("/proc/kallsyms"))) {
      return symbols.anyMatch(l -> l.endsWith(" " + name) || l.contains(" " + name + "\t"));
    } catch (IOException | UncheckedIOException e) {
      return false;
    }
  }

  private static @Nullable String libbpf() {
    for (String directory : LIBRARY_DIRECTORIES) {
      try (Stream<Path> inside = Files.find(Path.of(directory), 2, (p, a) -> isLibbpf(p))) {
        Path found = inside.findFirst().orElse(null);
        if (found != null) {
          return found.toString();
        }
      } catch (IOException | UncheckedIOException e) {
        // Not a directory of this system.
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
      // Gone meanwhile.
    }
    // /sys shows the devices of the namespace it was mounted in: an equal name there is not ours.
    boolean virtual = link.kind() != null;
    return new Device(
        link.name(),
        virtual ? null : driver,
        link.up(),
        link.mtu(),
        features(link.name()),
        stacked);
  }

  /** The features that ethtool(8) shows as on; null where it is not installed. */
  private static @Nullable Set<String> features(String device) {
    List<String> lines = ProgramOutput.lines("ethtool", "-k", device);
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

  /** The parents among the keepalived processes of our namespace: their children do not count. */
  private static List<Router> routers(List<Long> processes) {
    List<Long> pids =
        processes.stream()
            .filter(p -> Processes.trustedProgram(p).equals(Optional.of("keepalived")))
            .toList();
    List<Router> routers = new ArrayList<>();
    for (long pid : pids) {
      if (!pids.contains(OtherDaemons.parent(pid)) && sameNamespace(pid)) {
        OtherDaemon keepalived = OtherDaemon.of(pid);
        Path file = keepalived == null ? KEEPALIVED_DEFAULT : keepalived.file();
        OtherDaemonFile seen = OtherDaemonFile.read(pid, file);
        routers.add(new Router(pid, file, seen == null ? null : seen.load()));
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

  /** By trying, on a thread that ends at once. */
  private static boolean realTime() {
    var permitted = new AtomicBoolean();
    Thread attempt = Thread.ofPlatform().start(() -> permitted.set(RealTime.roundRobin(1)));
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
