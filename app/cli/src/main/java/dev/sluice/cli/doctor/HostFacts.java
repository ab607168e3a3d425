package dev.sluice.cli.doctor;

import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.machine.Kernel;
import dev.sluice.linux.Ipv6DefaultRoutes;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Everything that {@link Doctor} judges by, gathered by {@link HostProbe}; values as the machine
 * gives them, no opinion.
 *
 * @param kernelRelease as uname -r says
 * @param capabilities those we have, by the names of capabilities(7) without CAP_
 * @param libbpf where the library lies; null: nowhere that the loader looks
 * @param kernel interfaces, addresses, routes and sysctls, as the daemon reads them
 * @param defaultRoutes for IPv6
 * @param routers other programs that speak VRRP or fill IPVS: keepalived
 * @param ipvs services in the kernel's own IPVS
 * @param firewall rules of netfilter that name addresses
 * @param clockDaemon the process that keeps the clock right; null: none was seen
 * @param group whether the group sluice exists
 * @param realTime whether a real-time priority is permitted
 * @param subject the configuration to judge the machine by; null: none named
 */
public record HostFacts(
    String kernelRelease,
    Set<String> capabilities,
    Bpf bpf,
    @Nullable String libbpf,
    List<Device> devices,
    Kernel kernel,
    Ipv6DefaultRoutes defaultRoutes,
    List<Router> routers,
    List<IpvsService> ipvs,
    List<FirewallRule> firewall,
    @Nullable String clockDaemon,
    boolean group,
    boolean realTime,
    @Nullable Subject subject) {

  public HostFacts {
    capabilities = Set.copyOf(capabilities);
    devices = List.copyOf(devices);
    routers = List.copyOf(routers);
    ipvs = List.copyOf(ipvs);
    firewall = List.copyOf(firewall);
  }

  /** The configuration of the subject; null: none was named. */
  @Nullable Configuration configuration() {
    return subject == null ? null : subject.loaded().configuration();
  }

  /**
   * The kernel's support for BPF.
   *
   * @param syscall built with bpf(2)
   * @param typeInformation BTF of the kernel itself
   * @param fileSystem bpffs is known
   * @param mounted where a bpffs is mounted; null: nowhere
   * @param tcx whether tcx hooks exist
   * @param conntrack programs can ask it whose a packet is
   * @param compiler the just-in-time compiler runs
   */
  public record Bpf(
      boolean syscall,
      boolean typeInformation,
      boolean fileSystem,
      @Nullable String mounted,
      boolean tcx,
      boolean conntrack,
      boolean compiler) {}

  /**
   * A network device, lo left out.
   *
   * @param driver of its hardware; null: it has none, it is virtual
   * @param mtu bytes
   * @param features by the names of ethtool -k, those that are on; null: could not be asked
   * @param stacked it carries VLANs, or is a member of another device
   */
  public record Device(
      String name,
      @Nullable String driver,
      boolean up,
      int mtu,
      @Nullable Set<String> features,
      boolean stacked) {}

  /**
   * A running keepalived of this network namespace.
   *
   * @param configFile the file it runs by, as its command line names it
   * @param loaded what stands in it; null: could not be read
   */
  public record Router(long pid, Path configFile, @Nullable LoadResult loaded) {}

  /** A virtual service in the kernel's IPVS, by address. */
  public record IpvsService(InetAddress address, int port, String protocol) {}

  /** The configuration to judge by. */
  public record Subject(Path file, LoadResult loaded) {}
}
