package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.EventQueue.MILLI;
import static dev.sluice.plane.xdp.EventQueue.SECOND;
import static dev.sluice.plane.xdp.Frame.ACK;
import static dev.sluice.plane.xdp.Frame.FIN;
import static dev.sluice.plane.xdp.Frame.RST;
import static dev.sluice.plane.xdp.Frame.SYN;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.function.Consumer;

/**
 * One end of a TCP connection (RFC 9293), with Linux's timers and the challenge ACKs of RFC 5961.
 * All unacknowledged bytes fit into one segment.
 */
final class ModelTcp {
  /**
   * A flag that stands for a window of 0, with which the SYN proxy holds back the client's data.
   */
  static final int NO_WINDOW = 0x100;

  private static final int WINDOW = 65535;
  private static final long GIVE_UP_NANOS = 128 * SECOND;
  private static final long CHALLENGE_INTERVAL_NANOS = 500 * MILLI;
  private static final byte[] MSS = {2, 4, 5, (byte) 0xb4};

  enum State {
    SYN_SENT,
    SYN_RECEIVED,
    OPEN,
    TIME_WAIT,
    CLOSED,
    RESET,
    TIMED_OUT
  }

  private final EventQueue time;
  private final Segment ends;
  private final Consumer<Segment> wire;
  private final int first;
  private final StringBuilder written = new StringBuilder();
  private final StringBuilder read = new StringBuilder();
  private Runnable application = () -> {};
  private State state = State.CLOSED;
  private int expected;

  /** The acknowledged sequence numbers, of which the SYN is the first. */
  private int acknowledged;

  private boolean sentFin;
  private boolean closedFirst;
  private boolean gotFin;
  private boolean owesAck;
  private boolean windowClosed;
  private long timer;
  private long challengedAt = -SECOND;

  /**
   * Creates a closed socket.
   *
   * @param ends has the addresses of the segments that this end sends
   * @param first the initial sequence number
   */
  ModelTcp(EventQueue time, Segment ends, int first, Consumer<Segment> wire) {
    this.time = time;
    this.ends = ends;
    this.first = first;
    this.wire = wire;
  }

  /** Returns the reset with which a host answers a segment for which it has no socket. */
  static Segment resetFor(Segment in) {
    return has(in, ACK)
        ? in.answer(in.acknowledges(), 0, RST)
        : in.answer(0, in.sequence() + 1, RST | ACK);
  }

  static boolean has(Segment segment, int flag) {
    return (segment.flags() & flag) != 0;
  }

  /** Sets what runs after each segment, and when the socket gives up. */
  void onChange(Runnable action) {
    application = action;
  }

  void connect() {
    state = State.SYN_SENT;
    sendAndRetry(SECOND);
  }

  void accept(Segment syn, long retryNanos) {
    state = State.SYN_RECEIVED;
    expected = (int) syn.sequence() + 1;
    sendAndRetry(retryNanos);
  }

  void send(String text, boolean fin) {
    written.append(text);
    closedFirst |= fin && !gotFin;
    sentFin |= fin;
    sendAndRetry(200 * MILLI);
  }

  void abort() {
    emit(end(), RST | ACK, "");
    state = State.CLOSED;
  }

  State state() {
    return state;
  }

  boolean exists() {
    return state.compareTo(State.TIME_WAIT) <= 0;
  }

  boolean canSend() {
    return state == State.OPEN && !sentFin;
  }

  boolean gotFin() {
    return gotFin;
  }

  String read() {
    return read.toString();
  }

  /** Returns whether a SYN may open a new connection in this one's place (RFC 1122, 4.2.2.13). */
  boolean yieldsTo(Segment syn) {
    return !exists() || (state == State.TIME_WAIT && (int) syn.sequence() - expected > 0);
  }

  void receive(Segment in) {
    if (state == State.SYN_SENT) {
      onHandshake(in);
    } else {
      onSegment(in);
    }
    application.run();
    if (owesAck) {
      emit(end(), ACK, "");
    }
  }

  private void onHandshake(Segment in) {
    if (has(in, ACK) && (int) in.acknowledges() != first + 1) {
      if (!has(in, RST)) {
        wire.accept(resetFor(in));
      }
    } else if (has(in, ACK) && has(in, RST)) {
      state = State.RESET;
    } else if (has(in, ACK) && has(in, SYN)) {
      state = State.OPEN;
      expected = (int) in.sequence() + 1;
      acknowledged = 1;
      windowClosed = has(in, NO_WINDOW);
      emit(end(), ACK, "");
    }
  }

  private void onSegment(Segment in) {
    int offset = (int) in.sequence() - expected;
    int acknowledges = (int) in.acknowledges() - first;
    if (has(in, RST)) {
      state = offset != 0 ? state : state == State.TIME_WAIT ? State.CLOSED : State.RESET;
    } else if (has(in, SYN) && state == State.SYN_RECEIVED && offset == -1) {
      transmit();
    } else if (has(in, SYN) || offset > WINDOW || offset < -WINDOW) {
      challenge();
    } else if (state == State.SYN_RECEIVED && acknowledges != 1) {
      wire.accept(resetFor(in));
    } else if (acknowledges > end() || acknowledges < -WINDOW) {
      challenge();
    } else {
      state = state == State.SYN_RECEIVED ? State.OPEN : state;
      acknowledged = Math.max(acknowledged, acknowledges);
      store(in, offset);
      if (windowClosed && !has(in, NO_WINDOW)) {
        windowClosed = false;
        if (acknowledged != end()) {
          sendAndRetry(200 * MILLI);
        }
      }
    }
  }

  private void store(Segment in, int offset) {
    String data = new String(in.data(), ISO_8859_1);
    owesAck = offset < 0 || !data.isEmpty() || has(in, FIN);
    if (!gotFin && offset <= 0 && -offset <= data.length()) {
      read.append(data, -offset, data.length());
      gotFin = has(in, FIN);
      expected += data.length() + offset + (gotFin ? 1 : 0);
    }
    if (state == State.OPEN && gotFin && sentFin && acknowledged == end()) {
      state = closedFirst ? State.TIME_WAIT : State.CLOSED;
    }
  }

  private void challenge() {
    if (time.now() - challengedAt >= CHALLENGE_INTERVAL_NANOS) {
      challengedAt = time.now();
      owesAck = true;
    }
  }

  private int end() {
    return 1 + written.length() + (sentFin ? 1 : 0);
  }

  private void sendAndRetry(long delay) {
    transmit();
    retry(++timer, delay);
  }

  private void retry(long id, long delay) {
    time.after(
        delay,
        () -> {
          if (id != timer || acknowledged == end() || !exists()) {
            return;
          }
          if (delay * 2 >= GIVE_UP_NANOS) {
            state = State.TIMED_OUT;
            application.run();
          } else {
            transmit();
            retry(id, delay * 2);
          }
        });
  }

  private void transmit() {
    switch (state) {
      case SYN_SENT -> emit(0, SYN, "");
      case SYN_RECEIVED -> emit(0, SYN | ACK, "");
      default -> {
        if (windowClosed) {
          emit(acknowledged - 1, ACK, ""); // Linux's window probe
        } else {
          emit(acknowledged, sentFin ? ACK | FIN : ACK, written.substring(acknowledged - 1));
        }
      }
    }
  }

  private void emit(int offset, int flags, String data) {
    owesAck = false;
    Segment out =
        ends.next(first + offset, flags == SYN ? 0 : expected, flags, data.getBytes(ISO_8859_1));
    wire.accept((flags & SYN) == 0 ? out : out.with(MSS));
  }
}
