package dev.sluice.vrrp.copy;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.copy.AdvertCopyMessage.Copy;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Reply;
import java.lang.foreign.MemorySegment;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** V-92 and V-93: replays, restarts and delays, between directors with unrelated clocks. */
class AdvertCopyReplayGuardTest {
  private static final long MILLI = 1_000_000;
  private static final long INTERVAL = 250 * MILLI;

  private long now;
  private Daemon master = new Daemon(10, 7_000_000 * MILLI);
  private Daemon backup = new Daemon(20, -3_000 * MILLI);

  /** A daemon, whose clock is {@code ahead} of the test's. */
  private final class Daemon {
    final AdvertCopySession session;
    final AdvertCopyReplayGuard channel;
    long ahead;

    Daemon(long id, long ahead) {
      this.ahead = ahead;
      session = new AdvertCopySession(id);
      channel = new AdvertCopyReplayGuard(session, clock());
    }

    long clock() {
      return now + ahead;
    }

    Copy copy() {
      return new Copy(session.id(), session.nextClock(clock()), MemorySegment.NULL);
    }

    OptionalLong receive(Copy copy) {
      return channel.onCopy(copy, clock(), INTERVAL);
    }

    /** Waits until the next request is due, and has the peer answer it. */
    Reply ask(Daemon peer) {
      now += Math.max(MILLI, channel.deadlineNanos() - clock());
      Reply reply =
          requireNonNull(
              peer.channel.onRequest(requireNonNull(channel.pollRequest(clock())), peer.clock()));
      channel.onReply(reply, clock());
      now += MILLI;
      return reply;
    }
  }

  @Test
  void aCopyCountsOnceAndOnlyAfterTheSenderHasReplied() {
    Copy early = master.copy();
    assertThat(backup.receive(early)).isEmpty();
    backup.ask(master);
    assertThat(backup.receive(early)).isEmpty();
    Copy copy = master.copy();
    assertThat(backup.receive(copy)).hasValue(backup.clock());
    assertThat(backup.receive(copy)).isEmpty();
  }

  @Test
  void aCopyThatAnotherHasOvertakenIsDropped() {
    backup.ask(master);
    Copy first = master.copy();
    assertThat(backup.receive(master.copy())).isPresent();
    assertThat(backup.receive(first)).isEmpty();
  }

  @Test
  void aDelayedCopyCountsFromWhenItWasSentOrNotAtAll() {
    backup.ask(master);
    Copy delayed = master.copy();
    Copy late = master.copy();
    long sentAt = backup.clock();
    now += 200 * MILLI;
    assertThat(backup.receive(delayed)).hasValue(sentAt + MILLI);
    now += 100 * MILLI;
    assertThat(backup.receive(late)).isEmpty();
  }

  @Test
  void replaysAreRejectedAfterTheReceiverRestarts() {
    Reply reply = backup.ask(master);
    Copy copy = master.copy();
    backup = new Daemon(22, backup.ahead - 5 * MILLI); // Even its clock may repeat.
    now += 20 * MILLI;
    backup.channel.onReply(reply, backup.clock());
    assertThat(backup.receive(copy)).isEmpty();
    backup.ask(master);
    assertThat(backup.receive(copy)).isEmpty();
    assertThat(backup.receive(master.copy())).isPresent();
  }

  @Test
  void replaysAreRejectedAfterAReloadReopensTheChannel() {
    Reply reply = backup.ask(master);
    var reopened = new AdvertCopyReplayGuard(backup.session, backup.clock());
    reopened.onReply(reply, backup.clock());
    assertThat(reopened.onCopy(master.copy(), backup.clock(), INTERVAL)).isEmpty();
  }

  @Test
  void replaysAreRejectedAfterTheSenderRestarts() {
    Reply reply = backup.ask(master);
    Copy copy = master.copy();
    master = new Daemon(12, 0);
    assertThat(backup.receive(master.copy())).isEmpty();
    long restartedAt = now;
    backup.ask(master);
    assertThat(now - restartedAt).isLessThan(25 * MILLI);
    backup.channel.onReply(reply, backup.clock());
    assertThat(backup.receive(copy)).isEmpty();
    assertThat(backup.receive(master.copy())).isPresent();
  }

  @Test
  void aReplyThatWasHeldBackProvesNothing() {
    now += MILLI;
    var request = requireNonNull(backup.channel.pollRequest(backup.clock()));
    Reply reply = requireNonNull(master.channel.onRequest(request, master.clock()));
    Copy copy = master.copy();
    now += 2_000 * MILLI;
    backup.channel.onReply(reply, backup.clock());
    assertThat(backup.receive(copy)).isEmpty();
    assertThat(backup.channel.isAnswering(backup.clock())).isFalse();
  }

  @Test
  void aQueueThatDelaysTheReplyTooDoesNotMakeCopiesPunctual() {
    backup.ask(master);
    now += 1_000 * MILLI;
    var request = requireNonNull(backup.channel.pollRequest(backup.clock()));
    Reply reply = requireNonNull(master.channel.onRequest(request, master.clock()));
    Copy copy = master.copy();
    now += 900 * MILLI;
    backup.channel.onReply(reply, backup.clock());
    assertThat(backup.receive(copy)).isEmpty();
  }

  @Test
  void replayedRequestsGetFewRepliesAndHideNoNewOne() {
    master.ask(backup);
    var recorded = requireNonNull(backup.channel.pollRequest(backup.clock()));
    var ofEarlierProcess = new AdvertCopyMessage.Request(99, 0);
    int replies = 0;
    for (long end = now + 100 * MILLI; now < end; now += MILLI / 10) {
      replies += master.channel.onRequest(recorded, master.clock()) == null ? 0 : 1;
      replies += master.channel.onRequest(ofEarlierProcess, master.clock()) == null ? 0 : 1;
    }
    assertThat(replies).isEqualTo(1 + 10);
    backup.ask(master);
    assertThat(backup.receive(master.copy())).isPresent();
  }

  @Test
  void afterTheSendersClockHasStoppedOnlyOneCopyIsLost() {
    backup.ask(master);
    master.ahead -= 300 * MILLI;
    now += 400 * MILLI;
    assertThat(backup.receive(master.copy())).isEmpty();
    assertThat(backup.channel.deadlineNanos()).isLessThanOrEqualTo(backup.clock());
    backup.ask(master);
    assertThat(backup.receive(master.copy())).hasValue(backup.clock());
  }

  @Test
  void unusableCopiesCauseOnlyAFewRequests() {
    int requests = 0;
    for (; now < 1_000 * MILLI; now += MILLI / 10) {
      assertThat(backup.receive(master.copy())).isEmpty();
      requests += backup.channel.pollRequest(backup.clock()) == null ? 0 : 1;
    }
    assertThat(requests).isEqualTo(50);
  }

  @Test
  void aNewPeerIsReportedOnceWhenItAcceptsOurCopies() {
    master.ask(backup);
    assertThat(master.channel.pollNewPeer()).isFalse();
    backup.ask(master);
    assertThat(master.channel.pollNewPeer()).isTrue();
    var _ = master.channel.onRequest(new AdvertCopyMessage.Request(99, 0), master.clock());
    assertThat(master.channel.pollNewPeer()).as("after a replayed request").isFalse();
    backup.ask(master);
    assertThat(master.channel.pollNewPeer()).isFalse();
  }
}
