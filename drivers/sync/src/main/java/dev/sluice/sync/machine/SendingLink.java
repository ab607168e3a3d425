package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.codec.Message.Round;
import dev.sluice.sync.machine.StoreReader.DatedPage;
import dev.sluice.sync.machine.StoreReader.Scan;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The life of one connection by which another director receives ours, without sockets and threads.
 * {@link ConnectedReceivers#accept} creates it. After {@link #start}, its caller does this:
 *
 * <pre>
 * not asked  reads, for Timing.PATIENCE at most ........................ onMessage
 * asked      waits for a new scan, urgent changes or Timing.SIGN_OF_LIFE  answer
 * sending    ........................................................... sendPage
 * any        the connection fails, or a method throws .................. onClosed
 * </pre>
 */
public final class SendingLink {
  private final LinkHost host;
  private final Transport transport;
  private final DirectionStatus status;

  /** Unregisters the connection; false: a newer one has replaced it, and owns the status. */
  private final BooleanSupplier unregister;

  private final SyncSender sender = new SyncSender();
  private final TrafficExchange.@Nullable Outbox traffic;
  private @Nullable DirectorSummary sentSummary;
  private long lastScan;

  /** Whether the round's first message is written: an empty round may not be sent at all. */
  private boolean roundOpened;

  SendingLink(
      LinkHost host, Transport transport, DirectionStatus status, BooleanSupplier unregister) {
    this.host = host;
    this.transport = transport;
    this.status = status;
    this.unregister = unregister;
    TrafficExchange exchange = host.traffic();
    this.traffic = exchange == null ? null : exchange.newOutbox();
  }

  /** Begins. Scans up to this number were made before the receiver came, and may be stale. */
  public void start(long scan) {
    lastScan = scan;
    status.stands(Stage.SNAPSHOT, "");
  }

  /**
   * Handles a message of the receiver.
   *
   * @throws IOException the connection is to be closed, for the reason in the message
   */
  public void onMessage(Message message) throws IOException {
    String refusal = sender.receive(message);
    if (refusal != null) {
      throw new IOException(refusal);
    }
    if (message instanceof Message.Have have) {
      status.lacks(have.withoutRoom(), have.gap());
    }
    status.known(sender.knownAt(), sender.knownAt());
    status.stands(sender.stage(), "");
  }

  /** The receiver's stage. */
  public Stage stage() {
    return sender.stage();
  }

  /** Whether the receiver waits for a round. */
  public boolean isAsked() {
    return sender.asked();
  }

  /** Whether a round has begun and not ended. */
  public boolean isSending() {
    return sender.isSending();
  }

  /** The next round needs a scan with a higher number than this. */
  public long lastScan() {
    return lastScan;
  }

  /** The nanoseconds until the receiver needs a round, even if nothing changes. */
  public long untilDue() {
    return sender.untilDue(host.nanos());
  }

  /**
   * A command waits for shared changes and traffic counts, so they do not wait for the next scan.
   */
  public boolean hasUrgentChanges() {
    if (traffic != null && traffic.isUrgent()) {
      return true;
    }
    DirectorSummary now = host.summary();
    return sentSummary != null
        && now != null
        && !Objects.equals(sentSummary.changes(), now.changes());
  }

  /**
   * Sends our summary if it has changed, and begins a round.
   *
   * @param scan null: there is no new one, and the receiver only gets a sign of life
   */
  public void answer(@Nullable Scan scan) throws IOException {
    boolean urgent = hasUrgentChanges();
    DirectorSummary summary = host.summary();
    if (summary != null && !summary.equals(sentSummary)) {
      transport.say(new Message.Summary(summary));
      sentSummary = summary;
    }
    for (Message message : traffic == null ? List.<Message>of() : traffic.take()) {
      transport.say(message);
    }
    if (scan != null) {
      lastScan = scan.number();
      roundOpened = false;
      Round round = sender.begins(scan.table(), scan.scan(), scan.atNanos());
      for (SharedConnection.Server server : host.reader().removed(round)) {
        writeInRound(new Message.Removed(server));
      }
    } else if (!urgent) {
      transport.say(new Message.NotYet());
    }
  }

  /** Sends the next page of the round, or its end. */
  public void sendPage() throws IOException {
    if (sender.from() < 0) {
      endRound();
      return;
    }
    DatedPage read = host.reader().page(sender.round(), sender.from());
    if (read == null) {
      sender.lost();
      return;
    }
    write(read);
    status.count(read.page().connections().size());
    sender.read(read.page().next());
  }

  private void endRound() throws IOException {
    write(host.reader().halfOpen(sender.round()));
    if (sender.ends(!roundOpened, host.nanos())) {
      writeInRound(new Message.Clock(host.nanos()));
      writeInRound(new Message.End());
      transport.flush();
    }
    status.known(sender.knownAt(), sender.knownAt());
  }

  private void write(DatedPage read) throws IOException {
    List<SharedConnection> connections = read.page().connections();
    if (!connections.isEmpty()) {
      writeInRound(new Message.Clock(read.atNanos()));
      writeInRound(new Message.Connections(connections));
    }
  }

  private void writeInRound(Message message) throws IOException {
    if (!roundOpened) {
      roundOpened = true;
      Round round = sender.round();
      transport.write(new Round(round.table(), round.after(), round.upTo(), host.reader().slots()));
    }
    transport.write(message);
  }

  /** Handles the end of the connection. */
  public void onClosed(String reason) {
    if (unregister.getAsBoolean()) {
      status.apart(reason);
    }
  }
}
