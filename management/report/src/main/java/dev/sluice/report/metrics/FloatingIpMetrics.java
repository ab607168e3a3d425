package dev.sluice.report.metrics;

import dev.sluice.api.OpenEnum;
import dev.sluice.api.status.FloatingReport;
import dev.sluice.api.status.FloatingState;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;

/**
 * Writes the Prometheus metrics of floating IPs, which move between hosts through a cloud
 * provider's API: their state, their moves and the calls to the provider. {@link
 * PrometheusMetricsWriter} calls it.
 */
final class FloatingIpMetrics {

  private FloatingIpMetrics() {}

  static void write(List<FloatingReport> addresses, PrometheusTextEncoder out) throws IOException {
    if (addresses.isEmpty()) {
      return;
    }
    var states =
        out.family(
            "sluice_floating_state",
            PrometheusTextEncoder.Type.GAUGE,
            "1 for the state of the floating address.");
    for (FloatingReport a : addresses) {
      for (FloatingState state : OpenEnum.known(FloatingState.class)) {
        states.add(state == a.state() ? 1 : 0, "address", a.address(), "state", state.wireName());
      }
    }
    each(
        out.family(
            "sluice_floating_warnings",
            PrometheusTextEncoder.Type.GAUGE,
            "Current problems of the floating IP."),
        addresses,
        a -> (long) a.troubles().size());
    each(
        out.family(
            "sluice_floating_moves_total",
            PrometheusTextEncoder.Type.COUNTER,
            "Moves of the floating IP between machines that this daemon has seen."),
        addresses,
        FloatingReport::moves);
    each(
        out.family(
            "sluice_floating_calls_total",
            PrometheusTextEncoder.Type.COUNTER,
            "Calls to the provider to read or move the floating IP, or to check the permission."),
        addresses,
        FloatingReport::calls);
    each(
        out.family(
            "sluice_floating_failed_calls_total",
            PrometheusTextEncoder.Type.COUNTER,
            "Failed calls to the provider."),
        addresses,
        FloatingReport::failedCalls);
  }

  private static void each(
      PrometheusTextEncoder.Family family,
      List<FloatingReport> addresses,
      Function<FloatingReport, Long> value)
      throws IOException {
    for (FloatingReport a : addresses) {
      family.add(value.apply(a), "address", a.address());
    }
  }
}
