package dev.sluice.plane.ipvs;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.ForwardingPlane.Labels;
import dev.sluice.lvs.PlaneWarning;
import java.util.List;

/** What the plane says to the operator. */
final class IpvsTexts {
  /** Things that a sentence names one by one. */
  private static final int NAMED = 5;

  private IpvsTexts() {}

  /** Why IPVS cannot be used at all, and the remedy. */
  static String lacking(SyscallException e) {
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
  static String refused(List<KernelIpvs.Refused> refused, Labels labels) {
    // The servers of a service that was refused add nothing.
    List<KernelIpvs.Refused> causes =
        refused.stream().filter(r -> r.errno() != Errno.ESRCH).toList();
    return "IPVS refused to "
        + some((causes.isEmpty() ? refused : causes).stream().map(r -> refused(r, labels)).toList())
        + "; everything else is active";
  }

  private static String refused(KernelIpvs.Refused r, Labels labels) {
    String why =
        switch (r.change()) {
          case KernelChange.AddService c when r.errno() == Errno.ENOENT -> unloadable(c.service());
          case KernelChange.EditService c when r.errno() == Errno.ENOENT -> unloadable(c.service());
          case KernelChange.AddServer _ when r.errno() == Errno.EINVAL ->
              "a server needs a unicast address, and while a sync daemon runs one of the"
                  + " service's family";
          case KernelChange _ -> Errno.name(r.errno()) + ", " + Errno.text(r.errno());
        };
    return r.change().attempt(labels) + " (" + why + ")";
  }

  private static String unloadable(KernelService service) {
    return "this kernel cannot load " + IpvsLimits.modules(service);
  }

  /** Somebody else had changed our entries, and these changes undid it. */
  static String repaired(List<KernelChange> changes, Labels labels) {
    return "another program changed our entries in IPVS; the daemon had to "
        + some(changes.stream().map(c -> c.attempt(labels)).toList());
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

  private static String some(List<String> things) {
    int more = things.size() - NAMED;
    return more > 0
        ? String.join(", ", things.subList(0, NAMED)) + " and " + more + " more"
        : String.join(", ", things);
  }
}
