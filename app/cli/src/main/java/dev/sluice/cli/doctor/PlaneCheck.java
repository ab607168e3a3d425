package dev.sluice.cli.doctor;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.daemon.plane.PlaneDecision;
import dev.sluice.daemon.plane.PlaneForecast;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The plane for which a machine is judged.
 *
 * @param ipvs whether it is the kernel's IPVS
 * @param finding which one it is and why; null: nothing is to forward
 * @param programs whether the kernel loads the eBPF programs; null: that was not tried
 * @param interfaces those of the running plane
 */
public record PlaneCheck(
    boolean ipvs,
    @Nullable Finding finding,
    @Nullable Finding programs,
    List<StatusReport.Interface> interfaces) {
  private static final Finding LOADED = Finding.ok("bpf", "the kernel loads the eBPF programs");

  /**
   * The plane that forwards; else the one that a daemon with our rights would choose.
   *
   * @param daemon null: none runs
   * @param subject null: none is known
   */
  public static PlaneCheck of(
      @Nullable StatusReport daemon, HostFacts.@Nullable Subject subject, RuntimeDir runtime) {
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
          plane.kind() == PlaneType.XDP ? LOADED : null,
          plane.interfaces());
    }
    LoadResult file = subject == null ? null : subject.loaded();
    PlaneWish wish = file == null ? PlaneWish.AUTO : file.configuration().global().lvs().lvsPlane();
    // An ordinary user may use neither plane, which says nothing of the machine.
    if (wish == PlaneWish.AUTO && Capabilities.lacks(Capability.NET_ADMIN)) {
      return new PlaneCheck(
          false,
          null,
          Finding.warn("bpf", "the eBPF programs were not tried", "run as root"),
          List.of());
    }
    if (file != null && !file.configuration().hasServices()) {
      String untried = "not tried, as the file has no service to forward";
      return new PlaneCheck(false, null, Finding.ok("bpf", untried), List.of());
    }
    PlaneForecast next = PlaneForecast.of(runtime, file);
    return of(next, next.decision().ipvs() ? PlaneDecision.ipvsLack().orElse(null) : null);
  }

  /**
   * The plane of the next start.
   *
   * @param ipvsLack why IPVS is chosen and cannot be used; null: it is not, or it can
   */
  static PlaneCheck of(PlaneForecast forecast, @Nullable String ipvsLack) {
    PlaneDecision next = forecast.decision();
    String chosen = planeName(next) + " is chosen, because " + next.reason();
    String failure = forecast.failure();
    if (next.ipvs()) {
      Finding usable =
          failure == null
              ? Finding.ok("plane", chosen)
              : Finding.warn(
                  "plane",
                  chosen + "; 'sluice check --plane ipvs' shows what is lost",
                  "use a kernel and permissions that allow eBPF, or set 'lvs_plane ipvs'");
      return new PlaneCheck(
          true,
          ipvsLack == null ? usable : Finding.fail("plane", ipvsLack, "lvs_plane auto"),
          null,
          List.of());
    }
    return new PlaneCheck(
        false,
        Finding.ok("plane", chosen),
        failure == null
            ? LOADED
            : Finding.fail(
                "bpf",
                failure + ": nothing can be forwarded here, while VRRP, checks and scripts work",
                "run as root on Linux 6.1 or later, or set 'lvs_plane ipvs'"),
        List.of());
  }

  private static String planeName(PlaneDecision decision) {
    String word = decision.kind().word();
    return word.equals("xdp") ? "eBPF" : word;
  }
}
