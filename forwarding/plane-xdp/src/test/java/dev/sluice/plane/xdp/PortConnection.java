package dev.sluice.plane.xdp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Both ends of a TCP connection through a plane. Each sends what it is told to, in any order, with
 * the numbers that it has seen. Both ignore resets, as if those were forged.
 */
final class PortConnection {
  enum Event {
    CLIENT_SYN,
    CLIENT_ACK,
    CLIENT_DATA,
    CLIENT_FIN,
    CLIENT_RST,
    SERVER_SYN_ACK,
    /** The answer to the SYN of the port's previous client. */
    SERVER_LATE_SYN_ACK,
    SERVER_ACK,
    /** Acknowledges only the SYN. */
    SERVER_DUPLICATE_ACK,
    SERVER_DATA,
    SERVER_FIN,
    SERVER_RST;

    boolean byClient() {
      return compareTo(CLIENT_RST) <= 0;
    }
  }

  /** A plane. */
  interface Wire {
    /** The segment that leaves in its place; null: none. */
    @Nullable Segment send(Segment segment);
  }

  /** One end. */
  static final class End {
    /** By so much the plane may lower an acknowledgement that looks like a cookie. */
    private static final int SPOILED = 7;

    final StringBuilder sent = new StringBuilder();
    final StringBuilder received = new StringBuilder();
    private final int first;
    private int acknowledged;
    private boolean closed;
    private boolean synchronised;
    private int peersFirst;
    private boolean peerClosed;

    private End(int first) {
      this.first = first;
    }

    private int next() {
      return first + sent.length() + (closed ? 1 : 0);
    }

    private int expected() {
      return peersFirst + received.length() + (peerClosed ? 1 : 0);
    }

    private Segment empty(Segment ends, int flags) {
      return ends.next(next(), expected(), flags);
    }

    /** All that is not acknowledged, and this, unless the end has closed. */
    private Segment write(Segment ends, String more, boolean close) {
      if (!closed) {
        sent.append(more);
        closed = close;
      }
      byte[] data = sent.substring(acknowledged).getBytes(ISO_8859_1);
      return ends.next(
          first + acknowledged, expected(), Frame.ACK | (closed ? Frame.FIN : 0), data);
    }

    private void receive(Segment s) {
      int acknowledges = (int) s.acknowledges() - first;
      boolean acceptable = acknowledges >= -SPOILED && acknowledges <= next() - first;
      if (s.flags() == Frame.SYN || (acceptable && (s.flags() & Frame.SYN) != 0)) {
        peersFirst = (int) s.sequence() + 1;
        synchronised = true;
      } else if (acceptable && synchronised && (s.flags() & Frame.RST) == 0) {
        acknowledged = Math.clamp(acknowledges, acknowledged, sent.length());
        int known = expected() - (int) s.sequence();
        if (!peerClosed && known >= 0 && known <= s.data().length) {
          received.append(new String(s.data(), ISO_8859_1).substring(known));
          peerClosed = (s.flags() & Frame.FIN) != 0;
        }
      }
    }
  }

  final Segment syn;
  final End client;
  final End server = new End(0x5000_0001);

  /** Whether the server has seen this client's address in TOA. */
  boolean toldByOption;

  /** The addresses of the server's segments; null: it has got no SYN. */
  private @Nullable Segment reply;

  private boolean accepted;

  PortConnection(Segment syn) {
    this.syn = syn;
    client = new End((int) syn.sequence() + 1);
  }

  void play(Wire wire, List<Event> events) {
    events.forEach(event -> play(wire, event));
  }

  /** Returns what leaves the plane, after its receiver has got it. */
  @Nullable Segment play(Wire wire, Event event) {
    if (!event.byClient() && reply == null) {
      return null;
    }
    accepted |= event == Event.SERVER_SYN_ACK;
    Segment out = wire.send(segment(event, reply == null ? syn : reply));
    if (out == null) {
      return null;
    }
    if (out.to().equals(syn.from()) && out.toPort() == syn.port()) {
      client.receive(out);
    } else if (out.flags() == Frame.SYN) {
      reply = out.answer(0, 0, 0);
      server.receive(out);
    } else if (reply != null && out.port() == reply.toPort() && out.from().equals(reply.to())) {
      toldByOption |= hasOption(out);
      server.receive(out);
    }
    return out;
  }

  private Segment segment(Event event, Segment back) {
    int synAck = Frame.SYN | Frame.ACK;
    return switch (event) {
      case CLIENT_SYN -> syn;
      case CLIENT_ACK -> client.empty(syn, Frame.ACK);
      case CLIENT_DATA -> client.write(syn, "ask" + client.sent.length(), false);
      case CLIENT_FIN -> client.write(syn, "", true);
      case CLIENT_RST -> client.empty(syn, Frame.RST);
      case SERVER_SYN_ACK -> back.next(server.first - 1, server.peersFirst, synAck);
      case SERVER_LATE_SYN_ACK -> back.next(7, server.peersFirst + (1L << 30), synAck);
      case SERVER_ACK -> server.empty(back, Frame.ACK);
      case SERVER_DUPLICATE_ACK -> back.next(server.next(), server.peersFirst, Frame.ACK);
      case SERVER_DATA -> server.write(back, "answer" + server.sent.length(), false);
      case SERVER_FIN -> server.write(back, "", true);
      case SERVER_RST -> server.empty(back, Frame.RST | Frame.ACK);
    };
  }

  /** Completes the handshake, exchanges data and closes. Returns whether both FINs arrived. */
  boolean finish(Wire wire) {
    if (!accepted) {
      if (client.synchronised) {
        play(wire, Event.CLIENT_ACK); // probes the window that the SYN proxy has closed
      }
      play(wire, Event.SERVER_SYN_ACK);
    }
    play(wire, List.of(Event.CLIENT_DATA, Event.SERVER_DATA, Event.CLIENT_DATA, Event.SERVER_DATA));
    play(wire, List.of(Event.CLIENT_FIN, Event.SERVER_FIN));
    return client.peerClosed && server.peerClosed;
  }

  /** The header of the PROXY protocol, version 1. */
  String header() {
    return "PROXY TCP%d %s %s %d %d\r\n"
        .formatted(
            syn.from().contains(":") ? 6 : 4, syn.from(), syn.to(), syn.port(), syn.toPort());
  }

  boolean carriesAddress(Segment segment) {
    return hasOption(segment) || new String(segment.data(), ISO_8859_1).startsWith(header());
  }

  private boolean hasOption(Segment segment) {
    byte[] address = Frame.address(syn.from());
    var option = ByteBuffer.allocate(4 + address.length);
    option.put((byte) 254).put((byte) option.capacity()).putShort((short) syn.port()).put(address);
    return option.flip().equals(ByteBuffer.wrap(segment.options()));
  }
}
