package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.codec.Message.Have;
import dev.sluice.sync.codec.Message.Hello;
import dev.sluice.sync.codec.Message.Round;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The receiving side of synchronisation, without sockets and clock: what we know of another
 * director's connections, and what to do next.
 *
 * <pre>
 * APART     Hello .......................... SNAPSHOT, says what it has
 * SNAPSHOT  Round, Connections ............. SNAPSHOT, enters them
 * SNAPSHOT  End ............................ IN_STEP, says what it has
 * IN_STEP   Round after what it has ........ IN_STEP, enters what comes, says what it has
 * IN_STEP   Round of all ................... SNAPSHOT: the sender's tables are others
 * any       End, our own tables are others . SNAPSHOT, says that it has nothing
 * any       nothing forwards here .......... SNAPSHOT, asks for nothing until something does
 * any       Bye, nonsense, broke ........... APART, what it has is kept
 * </pre>
 *
 * <p>What it has is valid for one process of the sender, one of its tables and one of our own.
 */
public final class SyncReceiver {
  private static final Next LISTEN = new Next.Listen();
  private static final Next WAIT = new Next.Wait();

  private final Hello ours;
  private Stage stage = Stage.APART;

  /** The sender's process that {@link #have} is of. */
  private long director;

  private Have have = Have.NOTHING;

  /** Our own table that these connections were entered into. */
  private long into;

  private @Nullable Round round;

  /** Some of the round was not entered. */
  private boolean incomplete;

  private boolean snapshot;

  /** Creates a receiver that knows nothing yet. */
  public SyncReceiver(Hello ours) {
    this.ours = ours;
  }

  /** The next step. */
  public sealed interface Next {
    /** Read the next message. */
    record Listen() implements Next {}

    /** Enter these; if that fails, {@link #notEntered}. Then read the next message. */
    record Enter(List<SharedConnection> connections) implements Next {}

    /** The sender no longer uses this server. Then read the next message. */
    record Removed(SharedConnection.Server server) implements Next {}

    /** Say this, and read the next message. */
    record Say(Have have) implements Next {}

    /** Nothing forwards here: call {@link #forwards} when something does. */
    record Wait() implements Next {}

    /** Close the connection; {@code itself}: the other end is this director. */
    record Leave(String reason, boolean itself) implements Next {
      Leave(String reason) {
        this(reason, false);
      }
    }
  }

  /** The present stage. */
  public Stage stage() {
    return stage;
  }

  /** Whether the last round held everything, and not only changes. */
  public boolean snapshot() {
    return snapshot;
  }

  /** The sender's process, 0: not known yet. */
  public long director() {
    return director;
  }

  /**
   * Handles a message of the sender.
   *
   * @param own our own table; null: nothing forwards here
   */
  public Next on(Message message, @Nullable Long own) {
    return switch (message) {
      case Hello hello -> greeted(hello, own);
      case Message.NotYet _, Message.Summary _, Message.Clock _ -> LISTEN;
      case Message.OffersTraffic _, Message.WantTraffic _, Message.Traffic _ -> LISTEN;
      case Round next -> begins(next, own);
      case Message.Connections(var connections) ->
          round == null
              ? new Next.Leave("it sent connections out of sequence")
              : new Next.Enter(connections);
      case Message.Removed(var server) -> new Next.Removed(server);
      case Message.End _ -> ends(own);
      case Message.Bye(String reason) -> new Next.Leave("it says: " + reason);
      case Have _, Message.WantRecords _ ->
          new Next.Leave("it sent a request where a response was expected");
    };
  }

  private Next greeted(Hello theirs, @Nullable Long own) {
    String refusal =
        stage == Stage.APART ? Greeting.refusal(ours, theirs) : "it sent its greeting twice";
    if (refusal != null) {
      return new Next.Leave(refusal, stage == Stage.APART && Greeting.isItself(ours, theirs));
    }
    stage = Stage.SNAPSHOT;
    if (director != theirs.director()) {
      director = theirs.director();
      have = Have.NOTHING;
    }
    return say(own);
  }

  /** Goes on after {@link Next.Wait}: something forwards here now. */
  public Next forwards(long own) {
    return say(own);
  }

  private Next say(@Nullable Long own) {
    if (own == null) {
      have = Have.NOTHING;
      stage = Stage.SNAPSHOT;
      return WAIT;
    }
    if (own != into) {
      into = own;
      have = Have.NOTHING;
    }
    if (have.equals(Have.NOTHING)) {
      stage = Stage.SNAPSHOT;
    }
    return new Next.Say(have);
  }

  private Next begins(Round next, @Nullable Long own) {
    if (stage == Stage.APART) {
      return new Next.Leave("it sent no greeting");
    }
    boolean goesOn = next.table() == have.table() && next.after() == have.scan();
    if (!next.snapshot() && !goesOn) {
      return new Next.Leave(
          "it resumed the sync from a position that this director has not reached");
    }
    if (next.snapshot()) {
      stage = Stage.SNAPSHOT;
    }
    round = next;
    incomplete = own == null || own != into;
    return LISTEN;
  }

  /** Connections of the round could not be entered. */
  public void notEntered() {
    incomplete = true;
  }

  private Next ends(@Nullable Long own) {
    Round done = round;
    if (done == null) {
      return new Next.Leave("it ended a sync round that it had not started");
    }
    round = null;
    if (incomplete) {
      have = Have.NOTHING;
      return say(own);
    }
    snapshot = done.snapshot();
    have = new Have(done.table(), done.upTo());
    stage = Stage.IN_STEP;
    return say(own);
  }

  /** Handles the end of the connection. */
  public void broke() {
    stage = Stage.APART;
    round = null;
  }
}
