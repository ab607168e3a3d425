package dev.sluice.daemon.floating;

import dev.sluice.announce.provider.FloatingIpClient;
import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.announce.provider.FloatingIpResponse.Refused;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.script.Script;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.hooks.script.ScriptRunner.Outcome;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.HostName;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * Moves a floating IP by running an operator's script ({@code provider command}).
 *
 * <p>The script is run as {@code holder ADDRESS ID} to print which host has the address, and as
 * {@code take ADDRESS ID} to move the address to this host, which ID identifies.
 * docs/how-to/floating-addresses.md has the full contract. A call blocks until the script has
 * ended, so {@link FloatingIpCallExecutor} makes it on a separate thread.
 */
final class FloatingIpScriptClient implements FloatingIpClient {
  /** The exit status by which a script reports a temporary failure (sysexits.h). */
  private static final int EX_TEMPFAIL = 75;

  private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration TAKE_TIMEOUT = Duration.ofMinutes(5);
  private static final int MAX_ID_LENGTH = 128;

  private final ScriptRunner runner;
  private final Script script;
  private final String address;
  private final String localId;

  FloatingIpScriptClient(FloatingAddress settings, ScriptRunner runner) {
    this.runner = runner;
    this.script = Objects.requireNonNull(settings.access().command());
    this.address = Addresses.text(settings.address());
    this.localId = Objects.requireNonNullElseGet(settings.serverId(), HostName::ofKernel);
  }

  @Override
  public FloatingIpResponse call(FloatingIpOperation call) {
    // CHECK asks whether a move would be permitted. A script has no such dry run.
    if (call == FloatingIpOperation.CHECK) {
      return new FloatingIpResponse.Done();
    }
    boolean isTake = call == FloatingIpOperation.TAKE;
    ScriptRunner.Run run =
        runner.start(
            script,
            List.of(isTake ? "take" : "holder", address, localId),
            isTake ? TAKE_TIMEOUT : READ_TIMEOUT);
    Outcome outcome = run.outcome().join();
    // Wait until the process is gone, so that the next call does not overlap with a script that is
    // still being killed.
    Object _ = run.gone().join();
    if (outcome.success()) {
      return isTake ? new FloatingIpResponse.Done() : parseHolder(outcome.output());
    }
    boolean temporary =
        outcome instanceof Outcome.TimedOut
            || (outcome instanceof Outcome.Exited exited && exited.status() == EX_TEMPFAIL);
    return new Refused(
        temporary ? Reason.UNAVAILABLE : Reason.DENIED, script.shown() + ": " + outcome.evidence());
  }

  /**
   * Parses the holder's ID from the last line of the output. Earlier lines may be warnings from
   * standard error.
   */
  private FloatingIpResponse parseHolder(String output) {
    String id = output.strip().lines().reduce("", (_, last) -> last).strip();
    if (id.isEmpty() || id.length() > MAX_ID_LENGTH || id.contains(" ")) {
      return new Refused(
          Reason.DENIED,
          script.shown() + ": 'holder' has to print one ID, or the word none, as its last line");
    }
    // The last argument says whether a rate limit is nearly used up, which a script cannot report.
    return new FloatingIpResponse.Holder(localId, id.equals("none") ? null : id, false);
  }
}
