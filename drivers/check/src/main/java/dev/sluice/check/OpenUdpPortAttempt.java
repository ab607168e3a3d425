package dev.sluice.check;

import dev.sluice.check.conversation.UdpCheckProtocol;
import dev.sluice.config.model.check.Checker;

/**
 * An attempt of an advisory UDP check that also finds out whether silence means an open port. Each
 * datagram is followed at once by one to a closed port. If only the second one causes an ICMP
 * error, the server is on, is sending such errors at that moment, and has accepted the first
 * datagram. The outcome then has the time of that error as its first byte.
 */
final class OpenUdpPortAttempt extends AbstractCheckAttempt {
  /** The port that IANA reserves for traceroute, which relies on it being closed. */
  private static final int CLOSED_PORT = 33434;

  private final CheckAttempt check;
  private final CheckAttempt comparison;
  private long errorNanos = -1;

  OpenUdpPortAttempt(CheckResources resources, Checker.Udp udp) {
    super(resources.loop());
    Checker.Connection to = udp.connection();
    var closed =
        new Checker.Connection(
            to.address(),
            CLOSED_PORT,
            to.bindAddress(),
            0,
            to.bindInterface(),
            to.fwmark(),
            to.timeout());
    check = AttemptFactory.udp(resources, to, new UdpCheckProtocol(udp));
    comparison = AttemptFactory.udp(resources, closed, new UdpCheckProtocol(udp));
  }

  @Override
  void begin() {
    check.start(end -> guarded(() -> onChecked(end)).run());
    if (!hasEnded()) {
      comparison.start(this::onCompared);
    }
  }

  private void onCompared(End end) {
    // A datagram that this host could not send has no connect time.
    if (end instanceof End.Completed(CheckOutcome outcome)
        && !outcome.passed()
        && outcome.connectNanos() >= 0) {
      errorNanos = outcome.totalNanos();
    }
  }

  private void onChecked(End end) {
    if (end instanceof End.Completed(CheckOutcome outcome) && outcome.passed() && errorNanos >= 0) {
      finish(
          new End.Completed(
              new CheckOutcome(
                  true,
                  null,
                  outcome.evidence(),
                  outcome.connectNanos(),
                  errorNanos,
                  outcome.totalNanos())));
    } else {
      finish(end);
    }
  }

  @Override
  void release() {
    check.cancel();
    comparison.cancel();
  }
}
