package dev.sluice.plane.ipvs;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Wording;
import dev.sluice.lvs.ForwardingPlane.Labels;
import dev.sluice.lvs.PlaneWarning;
import java.util.List;

/**
 * Formats the IPVS data plane's messages for the operator: why IPVS is unavailable, which changes
 * the kernel refused, what was repaired, and which entries belong to other programs.
 */
final class IpvsOperatorMessages {
  /** The maximum number of items that a message lists before it says "and N more". */
  private static final int MAX_LISTED_ITEMS = 5;

  private IpvsOperatorMessages() {}

  /** Why IPVS cannot be used at all, and the remedy. */
  static String unavailable(SyscallException e) {
    return switch (e.errno()) {
      case Errno.ENOENT ->
          "this kernel has no IPVS, or cannot load it: run 'modprobe ip_vs' and list it in"
              + " /etc/modules-load.d (for a container, on its host), or use a kernel with"
              + " CONFIG_IP_VS";
      case Errno.EPERM ->
          "the kernel's IPVS needs CAP_NET_ADMIN: run as root, or give the container NET_ADMIN";
      default -> "the kernel's IPVS does not answer: " + e.getMessage();
    };
  }

  /** Why the kernel does not have the whole table. */
  static String refused(List<IpvsNetlinkClient.Refused> refused, Labels labels) {
    // ESRCH marks the servers of a service that was itself refused. They add no information.
    List<IpvsNetlinkClient.Refused> causes =
        refused.stream().filter(r -> r.errno() != Errno.ESRCH).toList();
    return "IPVS refused to "
        + Wording.abbreviate(
            (causes.isEmpty() ? refused : causes).stream().map(r -> refused(r, labels)).toList(),
            MAX_LISTED_ITEMS)
        + "; everything else is active";
  }

  private static String refused(IpvsNetlinkClient.Refused r, Labels labels) {
    String why =
        switch (r.change()) {
          case KernelChange.AddService c when r.errno() == Errno.ENOENT -> unloadable(c.service());
          case KernelChange.EditService c when r.errno() == Errno.ENOENT -> unloadable(c.service());
          case KernelChange.AddServer _ when r.errno() == Errno.EINVAL ->
              "a server needs a unicast address, and while a sync daemon runs one of the"
                  + " service's family";
          case KernelChange _ -> Errno.name(r.errno()) + ", " + Errno.text(r.errno());
        };
    return r.change().describe(labels) + " (" + why + ")";
  }

  private static String unloadable(KernelService service) {
    return "this kernel cannot load " + UnsupportedServiceFinder.modules(service);
  }

  /**
   * Returns the message that another program had changed sluice's entries, and that the given
   * changes restored them.
   */
  static String repaired(List<KernelChange> changes, Labels labels) {
    return "another program changed our entries in IPVS; the daemon had to "
        + Wording.abbreviate(
            changes.stream().map(c -> c.describe(labels)).toList(), MAX_LISTED_ITEMS);
  }

  /** Names entries that are not ours. */
  static PlaneWarning foreign(List<PlaneWarning.Entry> entries) {
    return new PlaneWarning(
        PlaneWarning.Kind.FOREIGN_ENTRIES,
        "",
        new Diagnosis(
            "IPVS has entries that other programs created, which are left unchanged and unchecked",
            "put them into the configuration, or remove them with the program that created them"),
        entries);
  }
}
