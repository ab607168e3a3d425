package dev.sluice.daemon.floating;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.announce.provider.ProviderAnswer.Refused;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.announce.provider.ProviderClient;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.script.Script;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.hooks.script.ScriptRunner.Outcome;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.HostName;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** {@code provider command}; docs/how-to/floating-addresses.md has the script's contract. */
final class ScriptProvider implements ProviderClient {
  /** EX_TEMPFAIL of sysexits.h. */
  private static final int TRY_AGAIN = 75;

  private static final Duration READ_LIMIT = Duration.ofSeconds(20);
  private static final Duration TAKE_LIMIT = Duration.ofMinutes(5);
  private static final int LONGEST_ID = 128;

  private final ScriptRunner runner;
  private final Script script;
  private final String address;
  private final String self;

  ScriptProvider(FloatingAddress settings, ScriptRunner runner) {
    this.runner = runner;
    this.script = Objects.requireNonNull(settings.access().command());
    this.address = Addresses.text(settings.address());
    this.self = Objects.requireNonNullElseGet(settings.serverId(), HostName::ofKernel);
  }

  @Override
  public ProviderAnswer call(ProviderCall call) {
    if (call == ProviderCall.CHECK) {
      return new ProviderAnswer.Done();
    }
    boolean takes = call == ProviderCall.TAKE;
    ScriptRunner.Run run =
        runner.start(
            script,
            List.of(takes ? "take" : "holder", address, self),
            takes ? TAKE_LIMIT : READ_LIMIT);
    Outcome outcome = run.outcome().join();
    // The next call must not overlap with a script that is being killed.
    Object _ = run.gone().join();
    if (outcome.success()) {
      return takes ? new ProviderAnswer.Done() : holder(outcome.output());
    }
    boolean passing =
        outcome instanceof Outcome.TimedOut
            || (outcome instanceof Outcome.Exited exited && exited.status() == TRY_AGAIN);
    return new Refused(
        passing ? Reason.UNAVAILABLE : Reason.DENIED, script.shown() + ": " + outcome.evidence());
  }

  /** The last line: warnings on standard error come before it. */
  private ProviderAnswer holder(String output) {
    String id = output.strip().lines().reduce("", (_, last) -> last).strip();
    if (id.isEmpty() || id.length() > LONGEST_ID || id.contains(" ")) {
      return new Refused(
          Reason.DENIED,
          script.shown() + ": 'holder' has to print one ID, or the word none, as its last line");
    }
    return new ProviderAnswer.Holder(self, id.equals("none") ? null : id, false);
  }
}
