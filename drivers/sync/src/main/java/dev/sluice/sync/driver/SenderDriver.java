package dev.sluice.sync.driver;

import dev.sluice.lvs.connection.ConnectionStore.Page;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.FrameWriter;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.codec.Message.Hello;
import dev.sluice.sync.machine.Greeting;
import dev.sluice.sync.machine.SyncSender;
import dev.sluice.sync.machine.Timing;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sends our connections to one director that has connected, until it is gone. {@link SyncSender}
 * decides what to send.
 */
final class SenderDriver implements Runnable {
  private final DriverContext shared;
  private final Socket accepted;
  private final Runnable known;

  /**
   * Serves a connection that was accepted.
   *
   * @param known called when the other side has shown the key, or is gone
   */
  SenderDriver(DriverContext shared, Socket accepted, Runnable known) {
    this.shared = shared;
    this.accepted = accepted;
    this.known = known;
  }

  @Override
  public void run() {
    InetAddress from = accepted.getInetAddress();
    try {
      PeerLink link = secure();
      known.run();
      if (link != null) {
        greet(link, from);
      }
    } catch (IOException e) {
      shared.refusals.report(from, shared.peers.contains(from), FailureReasons.of(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      shared.broken(e);
    } finally {
      known.run();
      PeerLink.close(accepted);
    }
  }

  private @Nullable PeerLink secure() throws IOException {
    PeerTls tls = shared.keys.tls();
    return tls == null ? null : new PeerLink(accepted, tls.server(accepted));
  }

  private void greet(PeerLink link, InetAddress from) throws IOException, InterruptedException {
    if (!(link.read(Timing.SILENCE) instanceof Hello theirs)) {
      throw new IOException("it did not say hello");
    }
    link.say(shared.ours);
    String refusal = Greeting.refusal(shared.ours, theirs);
    if (refusal != null) {
      if (theirs.director() == shared.ours.director()) {
        return;
      }
      throw new IOException(refusal);
    }
    DirectionStatus status = shared.receivers.comes(from, theirs.director(), link);
    if (status == null) {
      link.end(
          ConnectedReceivers.MOST
              + " directors already receive our connections, which is the maximum");
      return;
    }
    shared.keys.check(link);
    shared.refusals.forget(from);
    status.stands(Stage.SNAPSHOT, "");
    String reason = "";
    try {
      serve(link, status);
    } catch (IOException e) {
      reason = link.reason(e);
    } finally {
      if (shared.receivers.leaves(theirs.director(), link)) {
        status.apart(reason);
      }
    }
  }

  private void serve(PeerLink link, DirectionStatus status)
      throws IOException, InterruptedException {
    var sender = new SyncSender();
    long seen = shared.scanner.join();
    DirectorSummary told = null;
    try {
      while (true) {
        String refusal = sender.receive(hear(link));
        if (refusal != null) {
          throw new IOException(refusal);
        }
        status.known(sender.knownAt());
        status.stands(sender.stage(), "");
        while (sender.asked()) {
          DirectorSummary before = told;
          ChangeScanner.Scan scan =
              shared.scanner.after(seen, Timing.SIGN_OF_LIFE, () -> hasNewChanges(before));
          boolean urgent = hasNewChanges(before);
          DirectorSummary summary = shared.summary;
          if (summary != null && !summary.equals(told)) {
            link.say(new Message.Summary(summary));
            told = summary;
          }
          if (scan == null) {
            if (!urgent) {
              link.say(new Message.NotYet());
            }
          } else {
            seen = scan.number();
            sender.begins(scan.table(), scan.scan(), scan.atNanos());
            send(link.writer(), sender, status);
          }
        }
      }
    } finally {
      shared.scanner.leave();
    }
  }

  /** A command waits for shared changes, so they do not wait for the next scan. */
  private boolean hasNewChanges(@Nullable DirectorSummary told) {
    DirectorSummary now = shared.summary;
    return told != null && now != null && !Objects.equals(told.changes(), now.changes());
  }

  private static Message hear(PeerLink link) throws IOException {
    try {
      return link.read(Timing.PATIENCE);
    } catch (SocketTimeoutException e) {
      throw new IOException("it did not confirm for " + Timing.seconds(Timing.PATIENCE) + " s", e);
    }
  }

  private void send(FrameWriter writer, SyncSender sender, DirectionStatus status)
      throws IOException {
    List<SharedConnection.Server> removed = shared.scanner.removed(sender.round());
    boolean empty = removed.isEmpty();
    if (!empty) {
      writer.write(sender.round());
    }
    for (SharedConnection.Server server : removed) {
      writer.write(new Message.Removed(server));
    }
    while (sender.from() >= 0) {
      Page page = shared.scanner.page(sender.round(), sender.from());
      if (page == null) {
        sender.lost();
        return;
      }
      if (empty && !page.connections().isEmpty()) {
        writer.write(sender.round());
        empty = false;
      }
      for (SharedConnection connection : page.connections()) {
        writer.connection(connection);
      }
      status.count(page.connections().size());
      sender.read(page.next());
    }
    List<SharedConnection> halfOpen = shared.scanner.halfOpen(sender.round());
    if (empty && !halfOpen.isEmpty()) {
      writer.write(sender.round());
      empty = false;
    }
    for (SharedConnection connection : halfOpen) {
      writer.connection(connection);
    }
    if (sender.ends(empty, System.nanoTime())) {
      if (empty) {
        writer.write(sender.round());
      }
      writer.write(new Message.End());
      writer.flush();
    }
    status.known(sender.knownAt());
  }
}
