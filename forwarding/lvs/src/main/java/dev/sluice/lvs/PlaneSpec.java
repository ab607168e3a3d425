package dev.sluice.lvs;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.scheduler.SlotTable;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/**
 * The plane's part of a configuration, whatever kind of plane it is.
 *
 * @param settings by the kernel's names; what is not among them is as the plane has it by itself
 * @param services how many there are, each entry of a group counted
 * @param reals real servers of all services together
 * @param slots that the schedules of all services take
 * @param fullNat whether there is a server with {@code lb_kind FNAT}, or a SYN proxy
 * @param ipv6 whether a service or server has an IPv6 address
 * @param virtualAddresses that this director takes over together with its peers
 * @param nativeXdp the interfaces for which native XDP is chosen
 * @param directors the addresses of the other directors that may send packets to this machine's own
 *     server with direct routing
 */
public record PlaneSpec(
    List<LvsSetting> settings,
    int services,
    int reals,
    int slots,
    boolean fullNat,
    boolean ipv6,
    List<VirtualAddress> virtualAddresses,
    List<String> nativeXdp,
    List<InetAddress> directors) {
  /** Nothing is said. */
  public static final PlaneSpec NONE = new PlaneSpec(List.of(), 0, 0, 0);

  public PlaneSpec {
    settings = List.copyOf(settings);
    virtualAddresses = List.copyOf(virtualAddresses);
    nativeXdp = List.copyOf(nativeXdp);
    directors = List.copyOf(directors);
  }

  /** Without other directors. */
  public PlaneSpec(
      List<LvsSetting> settings,
      int services,
      int reals,
      int slots,
      boolean fullNat,
      boolean ipv6,
      List<VirtualAddress> virtualAddresses,
      List<String> nativeXdp) {
    this(settings, services, reals, slots, fullNat, ipv6, virtualAddresses, nativeXdp, List.of());
  }

  /** Without full NAT and IPv6. */
  public PlaneSpec(List<LvsSetting> settings, int services, int reals, int slots) {
    this(
        settings,
        services,
        reals,
        slots,
        /* fullNat= */ false,
        /* ipv6= */ false,
        List.of(),
        List.of());
  }

  /** Whether a setting is there and not 0; of several lines the last one applies. */
  public boolean isOn(String name) {
    return settings.reversed().stream()
        .filter(s -> s.name().equals(name))
        .findFirst()
        .filter(s -> s.value() != 0)
        .isPresent();
  }

  /**
   * An address of a VRRP instance, and the device that has it.
   *
   * @param unusableFor the services whose servers have the address too, so that full NAT must not
   *     send from it
   * @param movesWith the services with full NAT whose VIPs a director only has together with this
   *     address
   */
  public record VirtualAddress(
      String device,
      InetAddress address,
      Set<VirtualServer.Key> unusableFor,
      Set<VirtualServer.Key> movesWith) {}

  /**
   * Slots that a schedule takes at most: weights make it longer than the list of servers, and hash
   * tables have their own length.
   */
  public static int slots(String scheduler, int servers) {
    return switch (scheduler) {
      case "mh", "maglev" -> SlotTable.MAGLEV;
      case "sh", "dh" -> SlotTable.SMALL;
      default -> 16 * Math.max(1, servers);
    };
  }
}
