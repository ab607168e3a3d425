package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.ConnectionStore.Page;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.ServerNetworks;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.codec.SyncMessage.Round;
import dev.sluice.sync.machine.ConnectionStoreReader.DatedPage;
import dev.sluice.sync.machine.ConnectionStoreReader.Scan;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one outbound link, over which another director, the <em>receiver</em>, gets
 * the local connections.
 *
 * <p>The local connection table is periodically <em>scanned</em> for changes. Each acknowledgment
 * from the receiver requests a <em>round</em>, which carries the changes since the acknowledged
 * scan, page by page. This class writes the rounds, and the <em>summary</em> of this director's
 * state, to a {@link SyncMessageSink}. {@link SyncSender} tracks the protocol's sequence for it.
 *
 * <p>This class has no sockets or threads, so the simulator can run it, too. {@link
 * ConnectedReceivers#accept} creates it. After {@link #start}, its caller ({@code SyncSenderTask}
 * in the daemon) runs this loop on one thread:
 *
 * <pre>
 * isSending          call sendPage
 * hasPendingRequest  wait for a new scan, urgent changes or the next heartbeat; call respond
 * otherwise          read a message (with the ack timeout), call onMessage
 * on any failure     call onClosed
 * </pre>
 */
public final class SendingLink {
  private final SyncLinkEnvironment host;
  private final SyncMessageSink transport;
  private final SyncDirectionTracker status;

  /** Finds the link in the opposite direction, which knows the receiver's site. */
  private final Predicate<ReceivingLink> isFromReceiver;

  /**
   * Unregisters the link. It returns false if a newer link has replaced this one, and now owns the
   * status.
   */
  private final BooleanSupplier unregister;

  private final SyncSender sender = new SyncSender();

  /**
   * The pending traffic messages, with which directors exchange their counts of connection
   * attempts; null if this host has no exchange.
   */
  private final ConnectionAttemptExchange.@Nullable Outbox traffic;

  private @Nullable DirectorSummary sentSummary;
  private long lastScan;
  private long flushedNanos;

  /**
   * Whether the round's first message has been written. It is written lazily, because an empty
   * round may not be sent at all.
   */
  private boolean roundOpened;

  SendingLink(
      SyncLinkEnvironment host,
      SyncMessageSink transport,
      SyncDirectionTracker status,
      Predicate<ReceivingLink> isFromReceiver,
      BooleanSupplier unregister) {
    this.isFromReceiver = isFromReceiver;
    this.host = host;
    this.transport = transport;
    this.status = status;
    this.unregister = unregister;
    ConnectionAttemptExchange exchange = host.traffic();
    this.traffic = exchange == null ? null : exchange.newOutbox();
  }

  /**
   * Starts the link. Scans up to the given number are not used, because they were made before the
   * receiver connected and may be stale.
   */
  public void start(long scan) {
    lastScan = scan;
    status.setStage(Stage.SNAPSHOT, "");
  }

  /**
   * Handles a message from the receiver.
   *
   * @throws IOException if the link must be closed, for the reason in the exception's message
   */
  public void onMessage(SyncMessage message) throws IOException {
    String refusal = sender.onMessage(message);
    if (refusal != null) {
      throw new IOException(refusal);
    }
    if (message instanceof SyncMessage.Ack ack) {
      status.setMissing(ack.overflowCount(), ack.gap());
    }
    status.setSyncedAt(sender.syncedAtNanos(), sender.syncedAtNanos());
    status.setStage(sender.stage(), "");
  }

  /** Returns the receiver's stage. */
  public Stage stage() {
    return sender.stage();
  }

  /** Returns whether the receiver is waiting for a round. */
  public boolean hasPendingRequest() {
    return sender.requested();
  }

  /** Returns whether a round is in progress. */
  public boolean isSending() {
    return sender.isSending();
  }

  /**
   * Returns the number of the last scan that was used. The next round needs a scan with a higher
   * number.
   */
  public long lastScan() {
    return lastScan;
  }

  /** Returns the time until the receiver needs a round, even if nothing changes. */
  public long nanosUntilRoundDue() {
    return sender.nanosUntilRoundDue(host.nanos());
  }

  /**
   * Returns whether runtime overrides, probes or traffic messages are waiting to be sent. An
   * operator's command or failing clients wait for them, so they must not be delayed until the next
   * scan.
   */
  public boolean hasUrgentChanges() {
    if (traffic != null && traffic.isUrgent()) {
      return true;
    }
    DirectorSummary current = host.summary();
    return sentSummary != null
        && current != null
        && !(Objects.equals(sentSummary.changes(), current.changes())
            && Objects.equals(sentSummary.paths(), current.paths()));
  }

  /**
   * Sends the local summary if it has changed, and any pending traffic messages, and then starts a
   * round.
   *
   * @param scan the scan for the round, or null if there is no new scan. The receiver then gets a
   *     heartbeat instead of a round, unless urgent changes were sent.
   */
  public void respond(@Nullable Scan scan) throws IOException {
    boolean urgent = hasUrgentChanges();
    DirectorSummary summary = host.summary();
    if (summary != null && !summary.equals(sentSummary)) {
      transport.write(wallClock());
      transport.send(new SyncMessage.Summary(summary));
      sentSummary = summary;
    }
    for (SyncMessage message : traffic == null ? List.<SyncMessage>of() : traffic.drain()) {
      transport.send(message);
    }
    if (scan != null) {
      lastScan = scan.number();
      roundOpened = false;
      flushedNanos = host.nanos();
      Round round = sender.startRound(scan.tableId(), scan.tableScan(), scan.atNanos());
      for (SyncedConnection.Server server : host.reader().readRemovedServers(round)) {
        writeInRound(new SyncMessage.ServerRemoved(server));
      }
    } else if (!urgent) {
      transport.send(new SyncMessage.NotReady());
    }
  }

  /** Sends the next page of the round, or the end of the round after the last page. */
  public void sendPage() throws IOException {
    if (sender.cursor() < 0) {
      endRound();
      return;
    }
    DatedPage datedPage = host.reader().readPage(sender.round(), sender.cursor());
    if (datedPage == null) {
      sender.abortRound();
      return;
    }
    datedPage = sender.round().isSnapshot() ? withoutThirdSites(datedPage) : datedPage;
    writePage(datedPage);
    // Pages can be slow and nearly empty, and the receiver must not take that for silence.
    if (host.nanos() - flushedNanos > SyncTiming.HEARTBEAT_INTERVAL_NANOS) {
      flushedNanos = host.nanos();
      writeInRound(new SyncMessage.Clock(flushedNanos));
      transport.flush();
    }
    status.addConnections(datedPage.page().connections().size());
    sender.advanceCursor(datedPage.page().next());
  }

  /**
   * Leaves the connections to a third site's servers out of a snapshot for another site, because
   * that site's directors send them. Every director has all connections, so a director that starts
   * would otherwise get each of them from every peer.
   */
  private DatedPage withoutThirdSites(DatedPage dated) {
    List<ReceivingLink> far = host.peers().stream().filter(ReceivingLink::isOfOtherSite).toList();
    ReceivingLink receiver = far.stream().filter(isFromReceiver).findFirst().orElse(null);
    DirectorSummary local = host.summary();
    if (receiver == null || local == null) {
      return dated;
    }
    var ofThirdSite =
        new ServerNetworks(
            far.stream()
                .filter(peer -> peer.isConnected() && !peer.sharesSiteWith(receiver))
                .flatMap(peer -> peer.networks().stream())
                .distinct()
                .toList());
    // The networks of sites may overlap.
    var needed =
        new ServerNetworks(receiver.networks())
            .or(new ServerNetworks(ReceivingLink.networksOf(local)));
    List<SyncedConnection> kept =
        dated.page().connections().stream().filter(ofThirdSite.negate().or(needed)).toList();
    return new DatedPage(new Page(kept, dated.page().next()), dated.atNanos());
  }

  private void endRound() throws IOException {
    writePage(host.reader().readHalfOpen(sender.round()));
    if (sender.finishRound(!roundOpened, host.nanos())) {
      writeInRound(new SyncMessage.Clock(host.nanos()));
      writeInRound(wallClock());
      long stampClock = host.reader().stampClock();
      if (stampClock != 0) {
        writeInRound(new SyncMessage.StampClock(stampClock));
      }
      writeInRound(new SyncMessage.RoundEnd());
      transport.flush();
    }
    status.setSyncedAt(sender.syncedAtNanos(), sender.syncedAtNanos());
  }

  private SyncMessage wallClock() {
    return new SyncMessage.WallClock(host.instant().toEpochMilli());
  }

  private void writePage(DatedPage datedPage) throws IOException {
    List<SyncedConnection> connections = datedPage.page().connections();
    if (!connections.isEmpty()) {
      writeInRound(new SyncMessage.Clock(datedPage.atNanos()));
      writeInRound(new SyncMessage.Connections(connections));
    }
  }

  private void writeInRound(SyncMessage message) throws IOException {
    if (!roundOpened) {
      roundOpened = true;
      Round round = sender.round();
      transport.write(
          new Round(round.tableId(), round.afterScan(), round.upToScan(), host.reader().slots()));
    }
    transport.write(message);
  }

  /** Handles the end of the link. */
  public void onClosed(String reason) {
    if (unregister.getAsBoolean()) {
      status.setDisconnected(reason);
    }
  }
}
