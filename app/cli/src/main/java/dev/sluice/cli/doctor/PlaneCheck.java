package dev.sluice.cli.doctor;

import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.daemon.plane.PlaneDecision;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The plane for which a machine is judged.
 *
 * @param ipvs whether it is the kernel's IPVS
 * @param finding which one it is and why; null: nothing is to forward
 * @param interfaces those of the running plane
 */
public record PlaneCheck(
    boolean ipvs, @Nullable Finding finding, List<StatusReport.Interface> interfaces) {
  /** XDP, of which nothing is said. */
  static final PlaneCheck XDP = new PlaneCheck(false, null, List.of());

  /**
   * The plane that forwards; else the one that a daemon with our rights would choose.
   *
   * @param daemon null: none runs
   * @param configuration null: none is known
   */
  public static PlaneCheck of(
      @Nullable StatusReport daemon, @Nullable Configuration configuration) {
    if (daemon != null && daemon.plane().kind() != PlaneType.NONE) {
      StatusReport.Plane plane = daemon.plane();
      String reason = plane.reason() == null ? "" : ", as " + plane.reason();
      return new PlaneCheck(
          plane.kind() == PlaneType.IPVS,
          Finding.ok(
              "plane",
              (plane.kind() == PlaneType.XDP ? "eBPF" : plane.kind().word())
                  + " forwards"
                  + reason),
          plane.interfaces());
    }
    PlaneWish wish =
        configuration == null ? PlaneWish.AUTO : configuration.global().lvs().lvsPlane();
    // An ordinary user may use neither plane, which says nothing of the machine.
    if ((configuration != null && !configuration.hasServices())
        || (wish == PlaneWish.AUTO && Capabilities.lacks(Capability.NET_ADMIN))) {
      return XDP;
    }
    PlaneDecision next = PlaneDecision.here(wish);
    String lack = next.ipvs() ? PlaneDecision.ipvsLack().orElse(null) : null;
    return new PlaneCheck(
        next.ipvs(),
        lack == null
            ? Finding.ok("plane", next.kind().word() + " is chosen, as " + next.reason())
            : Finding.fail("plane", lack, "lvs_plane auto"),
        List.of());
  }
}
