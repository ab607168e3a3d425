package dev.sluice.vrrp.machine;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.PlannedMove;
import dev.sluice.vrrp.VrrpEvent;

/** Why an instance became MASTER or stopped being it, as the log and {@code sluice why} say it. */
final class Causes {
  private Causes() {}

  /** Of a backup whose timer has run out. */
  static String takeover(InstanceState state, Phase.Backup backup, Transitions timers, long now) {
    Phase.MasterHeard heard = backup.heard();
    if (heard == null) {
      return VrrpEvent.StateChanged.NO_MASTER_HEARD;
    }
    String master = Addresses.text(heard.address());
    Phase.BfdLoss loss = backup.bfdLoss();
    if (loss != null) {
      return "BFD lost contact with master %s: MASTER after %d ms"
          .formatted(Addresses.text(loss.master()), (now - loss.sinceNanos()) / 1_000_000);
    }
    if (heard.priority() == 0) {
      return "master " + master + " left";
    }
    long silence = now - heard.atNanos();
    // A lower master's adverts do not restart the timer, so its end does not prove a silence.
    if (heard.judgement() == Phase.Judgement.LOWER
        && silence < timers.downNanos(1, backup.masterIntervalNanos())) {
      return "preempted " + master + priorities(state.effectivePriority(), heard.priority());
    }
    return "master " + master + " fell silent for " + seconds(silence);
  }

  /** Of a member of a sync group, whose own master may still be there. */
  static String withGroup(InstanceState state, Phase.Backup backup, Transitions timers, long now) {
    Phase.MasterHeard heard = backup.heard();
    boolean stillThere =
        heard != null
            && heard.priority() != 0
            && heard.judgement() != Phase.Judgement.LOWER
            && backup.bfdLoss() == null
            && now - heard.atNanos() < 2 * backup.masterIntervalNanos();
    String group = "the sync group goes to MASTER";
    return stillThere ? group : takeover(state, backup, timers, now) + "; " + group;
  }

  /** Of a master that hears a better one. */
  static String preemptedBy(MachineEvent.AdvertSeen winner, int ours) {
    return "preempted by "
        + Addresses.text(winner.source())
        + (winner.priority() == ours
            ? " (same priority " + ours + ", higher address)"
            : priorities(winner.priority(), ours));
  }

  /** A cause behind the reason of the handover that it belongs to, if there is one. */
  static String during(InstanceState state, boolean arrives, String cause) {
    PlannedMove move = state.holds().move();
    return move != null && move.arrives() == arrives ? move.reason() + ": " + cause : cause;
  }

  /** The cause of an operator's order, also where {@link #during} has no reason to add. */
  static String ordered(InstanceState state, boolean arrives, String cause) {
    PlannedMove move = state.holds().move();
    return move != null && move.arrives() == arrives
        ? cause
        : PlannedMove.SWITCHOVER + ": " + cause;
  }

  private static String priorities(int winner, int loser) {
    return " (priority " + winner + " over " + loser + ")";
  }

  /** Without a formatter: the first advert waits for this text. */
  private static String seconds(long nanos) {
    long millis = nanos / 1_000_000;
    long tenths = (millis + 50) / 100;
    return millis < 1_000 ? millis + " ms" : tenths / 10 + "." + tenths % 10 + " s";
  }
}
