package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Random connections of many clients over few local ports, with half-closes, resets, stray SYNs,
 * lost packets and long silences. The server sends each connection the name of its client.
 *
 * <p>Checked: nobody else receives that name, and a connection keeps its port while packets flow.
 */
final class PortTraffic {
  private static final int PORTS = 6;
  private static final int FIN = Frame.FIN | Frame.ACK;

  private final class Connection {
    final Segment syn = plane.syn(1 + random.nextInt(99), nextPort++, random.nextInt(1 << 30));
    final byte[] name = (syn.from() + " " + syn.port()).getBytes(StandardCharsets.US_ASCII);
    Segment atServer = syn;
    long serverNext = random.nextInt(1 << 30);
    boolean clientClosed;
    boolean serverClosed;

    /** It has done nothing that allows the director to take its port. */
    boolean entitled;

    double lastPacket = plane.seconds();

    long clientNext() {
      return syn.sequence() + (clientClosed ? 2 : 1);
    }
  }

  private final PortRig plane;
  private final long seed;
  private final Random random;

  /** The connections that the server has, by local port. */
  private final Map<Integer, Connection> accepted = new HashMap<>();

  private final List<Connection> clients = new ArrayList<>();
  private int nextPort = 2000;
  private int delivered;
  private int reused;

  PortTraffic(PortRig plane, long seed) {
    this.plane = plane;
    this.seed = seed;
    random = new Random(seed);
  }

  void play(int steps) {
    plane.serve(PORTS);
    for (int step = 0; step < steps; step++) {
      int choice = random.nextInt(100);
      if (choice < 20 || accepted.isEmpty()) {
        open();
      } else if (choice < 65) {
        serverSends(List.copyOf(accepted.values()).get(random.nextInt(accepted.size())));
      } else if (choice < 92) {
        clientSends(clients.get(random.nextInt(clients.size())));
      } else {
        plane.pass(choice < 99 ? 0.3 : new int[] {2, 15, 70, 1000}[random.nextInt(4)]);
      }
    }
    assertThat(delivered).as("segments with data").isGreaterThan(steps / 20);
    assertThat(reused).as("ports reused while the server had a connection").isGreaterThan(10);
  }

  private void open() {
    Connection c = new Connection();
    Segment syn = plane.send(c.syn);
    if (syn == null) {
      return;
    }
    Connection old = accepted.get(syn.port());
    if (old != null) {
      assertThat(keepsPort(old)).as("seed %d: a port in use was given away", seed).isFalse();
      reused++;
      // The server answers with an ACK of its old connection; some clients then send anything.
      Segment _ = reply(old, Frame.ACK);
      if (random.nextBoolean()) {
        Segment _ = plane.send(c.syn.next(c.clientNext(), old.serverNext, Frame.ACK));
      }
      serverSends(old);
      if (random.nextInt(4) == 0) {
        return;
      }
      Segment _ = plane.send(c.syn.next(c.clientNext(), 0, Frame.RST));
      syn = plane.send(c.syn);
    }
    if (syn != null) {
      accept(c, syn);
    }
  }

  private void accept(Connection c, Segment syn) {
    c.atServer = syn;
    accepted.put(syn.port(), c);
    clients.add(c);
    if (clients.size() > 2 * PORTS) {
      clients.removeFirst();
    }
    assertThat(reply(c, Frame.SYN | Frame.ACK)).isNotNull();
    c.serverNext++;
    if (random.nextInt(8) > 0) {
      c.entitled = true;
      request(c, Frame.ACK);
    }
  }

  private boolean keepsPort(Connection c) {
    c.entitled &= plane.seconds() - c.lastPacket < 50 && !(c.clientClosed && c.serverClosed);
    return c.entitled;
  }

  private void serverSends(Connection c) {
    boolean closes = random.nextInt(10) == 0;
    boolean keeps = keepsPort(c);
    Segment out = reply(c, closes ? FIN : Frame.ACK, c.name);
    c.serverClosed |= closes;
    if (out != null) {
      assertThat(out.to() + " " + out.toPort())
          .as("seed %d: the receiver of a server's data", seed)
          .isEqualTo(new String(out.data(), StandardCharsets.US_ASCII));
      delivered++;
    }
    assertThat(out != null || !keeps).as("seed %d: data reaches its client", seed).isTrue();
  }

  private void clientSends(Connection c) {
    switch (random.nextInt(6)) {
      case 0, 1 -> {
        request(c, FIN);
        c.clientClosed = true;
      }
      case 2 -> {
        // The server never receives it.
        c.entitled = false;
        request(c, random.nextBoolean() ? Frame.RST : Frame.SYN);
      }
      default -> request(c, Frame.ACK);
    }
  }

  private void request(Connection c, int flags) {
    boolean keeps = keepsPort(c);
    Segment out = plane.send(c.syn.next(c.clientNext(), c.serverNext, flags));
    c.lastPacket = plane.seconds();
    if (keeps) {
      assertThat(out == null ? 0 : out.port())
          .as("seed %d: the port of a connection", seed)
          .isEqualTo(c.atServer.port());
    }
  }

  private @Nullable Segment reply(Connection c, int flags, byte... data) {
    long received = c.atServer.sequence() + (c.clientClosed ? 2 : 1);
    boolean _ = keepsPort(c);
    c.lastPacket = plane.seconds();
    return plane.send(c.atServer.answer(0, 0, 0).next(c.serverNext, received, flags, data));
  }
}
