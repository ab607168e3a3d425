package dev.sluice.director.path;

import dev.sluice.director.plan.ProblemFixTexts;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Words a proved fault: which probe fails on which director, and what to check. */
final class PathFaultText {
  private PathFaultText() {}

  /**
   * Returns the fault with its remedy.
   *
   * @param self this director's name
   * @param service the label of the probe's service
   * @param device the VIP's interface, if it has one
   */
  static Diagnosis of(ProbeTrial trial, String self, String service, @Nullable String device) {
    String peer = trial.witness;
    return switch (trial.probe.kind()) {
      case NEIGHBORS -> {
        String where = device == null || device.isEmpty() ? self : device + " of " + self;
        yield new Diagnosis(
            "%s from %s gets no answer from %s, but that of %s does"
                .formatted(
                    trial.probe.subject().ipv6() ? "neighbor discovery" : "ARP",
                    where,
                    trial.own.stream().map(Addresses::text).collect(Collectors.joining(" or ")),
                    peer),
            "check the VLANs and filters at the switch port of " + where);
      }
      case CHECKS ->
          new Diagnosis(
              "the health checks of %s fail on %s, but pass on %s".formatted(service, self, peer),
              "check the routes and firewalls between %s and the servers; %s"
                  .formatted(self, ProblemFixTexts.whyService(trial.probe.subject())));
      case FORWARDING ->
          new Diagnosis(
              "the servers of %s answer no SYN that %s forwards, but do answer those that %s forwards"
                  .formatted(service, self, peer),
              "check that %s reaches the servers, and that its switch port allows other source addresses than its own"
                  .formatted(self));
    };
  }
}
