package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.EventQueue.SECOND;

import dev.sluice.plane.xdp.ModelTcp.State;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A client's connection to an {@link EchoServer}: a few requests, and one of the ways to close. */
final class ModelConnection {
  static final String WRONG_ANSWER = "wrong answer";

  private static final long ANSWER_TIMEOUT_NANOS = 130 * SECOND;

  enum Ending {
    CLIENT_CLOSES,
    SERVER_CLOSES,
    HALF_CLOSE,
    RESET,
    STAYS_OPEN
  }

  final String client;
  final int port;
  final int toPort;
  final long openedAt;
  final Ending ending;
  final ModelTcp socket;

  /** The server that has answered, or 0. */
  int server;

  long establishedAt = Long.MAX_VALUE;
  long answeredAt = Long.MAX_VALUE;
  long endedAt = Long.MAX_VALUE;

  /** When the client's FIN or its reset reached a director. */
  long closedAt = Long.MAX_VALUE;

  /** When a director forwarded the first segment after the SYNs. */
  long acknowledgedAt = Long.MAX_VALUE;

  /** When a director's kernel got a segment of the server, and so reset it. */
  long serverResetAt = Long.MAX_VALUE;

  /** When a director last got a SYN-ACK of the server. */
  long lastSynAckAt;

  /** The time of the last segment that names the client's port. */
  long lastSentAt;

  /** When each plane got its first SYN, and its first other segment. */
  final Map<String, Long> openers = new HashMap<>();

  final Map<String, Long> firstSegments = new HashMap<>();

  /** When a director first sent the SYN to each server. The SYN proxy awaits its cookie before. */
  final Map<Integer, Long> scheduledAt = new HashMap<>();

  @Nullable String failure;

  private final EventQueue time;
  private final Runnable onEnd;
  private int requests;
  private int verified;
  private @Nullable String awaited;

  ModelConnection(
      EventQueue time, Segment ends, Ending ending, Consumer<Segment> wire, Runnable onEnd) {
    this.time = time;
    this.ending = ending;
    this.onEnd = onEnd;
    client = ends.from();
    port = ends.port();
    toPort = ends.toPort();
    openedAt = time.now();
    requests = 1 + time.random.nextInt(3);
    // As in Linux, the initial sequence numbers of one port advance every 64 ns.
    int first = (client + port).hashCode() * 0x9e3779b1 + (int) (time.now() >> 6);
    socket = new ModelTcp(time, ends, first, wire);
    socket.onChange(this::onChange);
  }

  void onArrival(HistoryDirector director, Segment segment) {
    lastSentAt = time.now();
    if (segment.flags() == Frame.SYN) {
      openers.putIfAbsent(director.life(), time.now());
    } else if (ModelTcp.has(segment, Frame.ACK)) {
      firstSegments.putIfAbsent(director.life(), time.now());
      if (ModelTcp.has(segment, Frame.FIN | Frame.RST)) {
        closedAt = Math.min(closedAt, time.now());
      }
    }
  }

  HistoryPast.ClientEnd clientEnd() {
    return new HistoryPast.ClientEnd(client, port);
  }

  /** A reset after the last answer fails no request, but no director has seen a proper end. */
  boolean isBroken() {
    return failure != null || socket.state() == State.RESET;
  }

  boolean hasEnded() {
    return endedAt != Long.MAX_VALUE;
  }

  private void onChange() {
    if (hasEnded()) {
      return;
    }
    if (socket.state() == State.OPEN && establishedAt == Long.MAX_VALUE) {
      establishedAt = time.now();
      time.after(time.chance(70) ? 0 : time.upTo(2 * SECOND), this::request);
    }
    if (awaited != null && socket.read().indexOf('\n', verified) > 0) {
      onAnswer(socket.read().substring(verified));
    }
    if (requests == 0 && socket.gotFin() && socket.canSend()) {
      socket.send("", true);
    }
    if (socket.state().compareTo(State.OPEN) > 0) {
      end(requests == 0 ? null : socket.state().toString());
    }
  }

  private void request() {
    if (!socket.canSend()) {
      return;
    }
    String verb = requests == 1 && ending == Ending.SERVER_CLOSES ? EchoServer.CLOSE : "get";
    String line = verb + " " + time.now() + "\n";
    awaited = line;
    socket.send(line, requests == 1 && ending == Ending.HALF_CLOSE);
    time.after(
        ANSWER_TIMEOUT_NANOS,
        () -> {
          if (line.equals(awaited)) {
            end("no answer");
          }
        });
  }

  private void onAnswer(String answer) {
    String[] words = answer.split(" ", 2);
    if (!words[words.length - 1].equals(awaited) || !words[0].matches("[0-9]{2}")) {
      end(WRONG_ANSWER);
      return;
    }
    server = Integer.parseInt(words[0]);
    answeredAt = Math.min(answeredAt, time.now());
    verified += answer.length();
    awaited = null;
    if (--requests > 0) {
      time.after(time.upTo(3 * SECOND), this::request);
    } else if (ending == Ending.STAYS_OPEN) {
      end(null);
    } else if (ending == Ending.RESET) {
      socket.abort();
    } else {
      if (ending == Ending.CLIENT_CLOSES) {
        socket.send("", true);
      }
      // Without the server's FIN, the client's kernel gives the socket up.
      time.after(ANSWER_TIMEOUT_NANOS, () -> end("no FIN"));
    }
  }

  private void end(@Nullable String reason) {
    if (!hasEnded()) {
      endedAt = time.now();
      failure = reason;
      if (reason != null && socket.state() == State.OPEN) {
        socket.abort();
      }
      onEnd.run();
    }
  }

  @Override
  public String toString() {
    return "%s:%d from %.4f s".formatted(client, port, (double) openedAt / SECOND);
  }
}
