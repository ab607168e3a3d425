package dev.sluice.cli.doctor;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.daemon.floating.FloatingIpCallExecutor;
import dev.sluice.linux.Addresses;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The check of {@code sluice doctor} for whether this director could take over its floating IPs,
 * which are addresses that a cloud provider moves through its API. It queries each provider with
 * the configured credentials, and moves nothing.
 */
final class FloatingIpCheck {
  private FloatingIpCheck() {}

  static List<DoctorFinding> examine(@Nullable Configuration configuration) {
    List<DoctorFinding> findings = new ArrayList<>();
    if (configuration != null && !configuration.floatingAddresses().isEmpty()) {
      FloatingIpCallExecutor.probe(configuration)
          .forEach((settings, answer) -> findings.add(evaluate(settings, answer)));
    }
    return findings;
  }

  private static DoctorFinding evaluate(FloatingAddress settings, FloatingIpResponse answer) {
    String subject = Addresses.text(settings.address());
    if (answer instanceof FloatingIpResponse.Holder read) {
      String permission =
          settings.provider().hasDryRun()
              ? "has permission to move it"
              : "can read it; only a switchover can test the permission to move it";
      return DoctorFinding.ok(
          subject,
          "floating address, %s; this director (%s) %s"
              .formatted(
                  read.holder() == null ? "unassigned" : "held by " + read.holder(),
                  read.self(),
                  permission));
    }
    var refused = (FloatingIpResponse.Refused) answer;
    String fact = "this director could not take the floating address: " + refused.message();
    return refused.reason() == Reason.DENIED
        ? DoctorFinding.fail(
            subject,
            fact,
            "correct the credentials or the block floating_address, unless the message names another cause")
        : DoctorFinding.warn(
            subject,
            fact,
            "try again; if it lasts, check the route to the API, the proxy, and the provider's status and rate limit");
  }
}
