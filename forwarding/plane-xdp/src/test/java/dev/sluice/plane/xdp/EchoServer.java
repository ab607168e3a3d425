package dev.sluice.plane.xdp;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A real server of a {@link History}. It answers each line with its number and that line, and
 * closes after a line that says so, or after the client's FIN.
 */
final class EchoServer {
  static final String CLOSE = "close";

  private final EventQueue time;
  private final int number;
  private final long synAckRetryNanos;
  private final Consumer<Segment> wire;
  private final Map<List<?>, ModelTcp> sockets = new HashMap<>();

  EchoServer(EventQueue time, int number, long synAckRetryNanos, Consumer<Segment> wire) {
    this.synAckRetryNanos = synAckRetryNanos;
    this.time = time;
    this.number = number;
    this.wire = wire;
  }

  void receive(Segment in) {
    List<?> key = List.of(in.from(), in.port(), in.to(), in.toPort());
    ModelTcp socket = sockets.get(key);
    if (in.flags() == Frame.SYN && (socket == null || socket.yieldsTo(in))) {
      var accepted = new ModelTcp(time, in.answer(0, 0, 0), time.random.nextInt(), wire);
      sockets.put(key, accepted);
      accepted.onChange(new Session(accepted));
      accepted.accept(in, synAckRetryNanos);
    } else if (socket != null && socket.exists()) {
      socket.receive(in);
    } else if (!ModelTcp.has(in, Frame.RST)) {
      wire.accept(ModelTcp.resetFor(in));
    }
  }

  private final class Session implements Runnable {
    private final ModelTcp socket;
    private int served;
    private boolean busy;

    Session(ModelTcp socket) {
      this.socket = socket;
    }

    @Override
    public void run() {
      if (busy || !socket.canSend()) {
        return;
      }
      int end = socket.read().indexOf('\n', served) + 1;
      if (end > 0) {
        String line = socket.read().substring(served, end);
        boolean header = served == 0 && line.startsWith("PROXY ");
        served = end;
        busy = true;
        time.after(header ? 0 : time.upTo(EventQueue.SECOND), () -> answer(line, header));
      } else if (socket.gotFin()) {
        socket.send("", true);
      }
    }

    private void answer(String line, boolean header) {
      busy = false;
      if (!header && socket.canSend()) {
        socket.send(number + " " + line, line.startsWith(CLOSE));
      }
      run();
    }
  }
}
