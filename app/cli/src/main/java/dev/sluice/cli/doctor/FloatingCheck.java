package dev.sluice.cli.doctor;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.daemon.floating.FloatingService;
import dev.sluice.linux.Addresses;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Whether this director could take its floating addresses. Asks the providers, and moves nothing.
 */
final class FloatingCheck {
  private FloatingCheck() {}

  static List<Finding> examine(@Nullable Configuration configuration) {
    List<Finding> findings = new ArrayList<>();
    if (configuration != null && !configuration.floatingAddresses().isEmpty()) {
      FloatingService.probe(configuration)
          .forEach((settings, answer) -> findings.add(judge(settings, answer)));
    }
    return findings;
  }

  private static Finding judge(FloatingAddress settings, ProviderAnswer answer) {
    String subject = Addresses.text(settings.address());
    if (answer instanceof ProviderAnswer.Holder read) {
      String permission =
          settings.provider().hasDryRun()
              ? "has permission to move it"
              : "can read it; only a switchover can test the permission to move it";
      return Finding.ok(
          subject,
          "floating address, %s; this director (%s) %s"
              .formatted(
                  read.holder() == null ? "unassigned" : "held by " + read.holder(),
                  read.self(),
                  permission));
    }
    var refused = (ProviderAnswer.Refused) answer;
    String fact = "this director could not take the floating address: " + refused.message();
    return refused.reason() == Reason.DENIED
        ? Finding.fail(
            subject,
            fact,
            "correct the credentials or the block floating_address, unless the message names another cause")
        : Finding.warn(
            subject,
            fact,
            "try again; if it lasts, check the route to the API, the proxy, and the provider's status and rate limit");
  }
}
