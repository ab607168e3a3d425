package dev.sluice.daemon.plane;

import dev.sluice.api.RuntimeDir;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.plane.xdp.growth.XdpPlaneFactory;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The plane that a daemon with the rights of this process would get.
 *
 * @param failure why the eBPF programs were not loaded; null: they were, or the file asks for IPVS
 */
public record PlaneForecast(PlaneDecision decision, @Nullable String failure) {
  /**
   * Finds out by loading the programs, which may take seconds.
   *
   * @param file null: none is known
   */
  public static PlaneForecast of(RuntimeDir runtime, @Nullable LoadResult file) {
    PlaneWish wish = file == null ? PlaneWish.AUTO : file.configuration().global().lvs().lvsPlane();
    String failure = wish == PlaneWish.IPVS ? null : tryPrograms(runtime, file);
    boolean refused = PlaneDecision.REFUSED.equals(failure);
    var machine =
        PlaneDecision.Machine.here(LastPlane.of(runtime).orElse(null), () -> false, () -> refused);
    return new PlaneForecast(
        refused && wish == PlaneWish.AUTO
            ? PlaneDecision.afterRefusal(file == null ? null : beyondIpvs(file), machine)
            : PlaneDecision.of(wish, "lvs_plane", machine),
        failure);
  }

  private static @Nullable String tryPrograms(RuntimeDir runtime, @Nullable LoadResult file) {
    Optional<String> lack = XdpPlaneFactory.lacking();
    if (lack.isPresent()) {
      return lack.get();
    }
    PlaneSpec spec = file == null ? PlaneSpec.NONE : spec(file.configuration());
    try {
      return new XdpPlaneFactory(runtime.directory(), "auto").tryPrograms(spec)
          ? null
          : PlaneDecision.REFUSED;
    } catch (PlaneException e) {
      return e.getMessage();
    }
  }

  static PlaneSpec spec(Configuration of) {
    return ServicePlan.of(of, /* vrrp= */ true, /* services= */ true).plane();
  }

  static @Nullable String beyondIpvs(LoadResult file) {
    return file.beyondIpvs().map(Diagnostic::message).orElse(null);
  }
}
