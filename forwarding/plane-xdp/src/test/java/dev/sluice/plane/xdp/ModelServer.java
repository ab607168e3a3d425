package dev.sluice.plane.xdp;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A server's TCP for one client address and port (RFC 9293), which takes whatever some real stack
 * takes: data in a SYN, overlaps, urgent bytes out of the stream, and SYN cookies as Linux checks
 * them.
 */
final class ModelServer {
  static final int URG = 0x20;
  static final int MULTIPATH = 30;
  static final int FAST_OPEN = 34;
  static final int TOA = 254;
  private static final int WINDOW = 65535;

  enum Cookies {
    NONE,
    ONE,
    /** Time passes between two SYNs. */
    CHANGING
  }

  private enum State {
    LISTEN,
    HALF_OPEN,
    OPEN
  }

  private final Random random;
  private final boolean defersAccept;
  private final boolean newerBytesWin;
  private final Map<Integer, Byte> bytes = new HashMap<>();
  private final Set<Integer> urgent = new HashSet<>();

  /** Each is a SYN-ACK's sequence number less its SYN's. None expires; the last one is current. */
  private final List<Integer> cookies = new ArrayList<>();

  private final Cookies usesCookies;
  private State state = State.LISTEN;

  /** The client's first byte, and the server's. */
  private int first;

  private int ownFirst;
  private int received;
  private int sent;

  /** The segment that made the socket; null: there is none. */
  private @Nullable Segment accepted;

  ModelServer(Random random, Cookies usesCookies) {
    this.usesCookies = usesCookies;
    this.random = random;
    defersAccept = random.nextBoolean();
    newerBytesWin = random.nextBoolean();
  }

  /** The options of this kind, each with kind and length. */
  static List<byte[]> options(Segment segment, int kind) {
    byte[] all = segment.options();
    List<byte[]> found = new ArrayList<>();
    for (int at = 0; at + 1 < all.length && all[at] != 0; ) {
      int length = all[at] == 1 ? 1 : Math.max(2, all[at + 1] & 0xff);
      if ((all[at] & 0xff) == kind) {
        found.add(Arrays.copyOfRange(all, at, Math.min(all.length, at + length)));
      }
      at += length;
    }
    return found;
  }

  @Nullable Segment accepted() {
    return accepted;
  }

  /** What the application reads. */
  byte[] stream() {
    var stream = new ByteArrayOutputStream();
    for (int i = 0; i < received; i++) {
      if (!urgent.contains(i)) {
        stream.write(bytes.getOrDefault(i, (byte) 0));
      }
    }
    return stream.toByteArray();
  }

  /** Forgets the connection without a word, as after a timeout. */
  void close() {
    state = State.LISTEN;
    accepted = null;
    bytes.clear();
    urgent.clear();
    received = 0;
    sent = 0;
  }

  /** Takes a packet in; the answer, or null. */
  @Nullable Segment receive(Segment in, int urgentPointer) {
    int offset = (int) in.sequence() - first;
    if (has(in, Frame.RST)) {
      if (offset == received) {
        close();
      }
      return null;
    }
    if (state == State.LISTEN && hasCookie(in)) {
      first = (int) in.sequence();
      ownFirst = (int) in.acknowledges();
      offset = 0;
      state = State.OPEN;
      accepted = in;
    }
    if (state == State.LISTEN) {
      return has(in, Frame.SYN) && !has(in, Frame.ACK) ? open(in) : reset(in);
    }
    if (has(in, Frame.SYN)) {
      return state == State.HALF_OPEN && offset == -1 ? synAck(in) : ack(in);
    }
    if (!has(in, Frame.ACK)) {
      return null;
    }
    if (offset > received + WINDOW || offset < received - in.data().length) {
      return ack(in);
    }
    int acknowledged = (int) in.acknowledges() - ownFirst;
    if (acknowledged < 0 || acknowledged > sent) {
      return state == State.HALF_OPEN ? reset(in) : ack(in);
    }
    if (state == State.HALF_OPEN) {
      if (defersAccept && in.data().length == 0) {
        return null;
      }
      state = State.OPEN;
      accepted = in;
    }
    int mark = offset + Math.max(0, urgentPointer - 1);
    if (has(in, URG) && mark >= received) {
      urgent.add(mark);
    }
    store(offset, in.data());
    if (random.nextInt(4) > 0) {
      return ack(in);
    }
    sent++;
    return in.answer(ownFirst + sent - 1, first + received, Frame.ACK)
        .next(ownFirst + sent - 1, first + received, Frame.ACK, (byte) '!');
  }

  private static boolean has(Segment segment, int flag) {
    return (segment.flags() & flag) != 0;
  }

  private boolean hasCookie(Segment in) {
    int cookie = (int) (in.acknowledges() - in.sequence());
    return has(in, Frame.ACK)
        && !has(in, Frame.SYN)
        && cookies.stream().anyMatch(valid -> Math.abs((long) (cookie - valid)) <= 3);
  }

  private Segment open(Segment syn) {
    first = (int) syn.sequence() + 1;
    if (usesCookies != Cookies.NONE) {
      if (cookies.isEmpty() || (usesCookies == Cookies.CHANGING && random.nextBoolean())) {
        cookies.add(random.nextInt());
      }
      ownFirst = first + cookies.getLast();
      return synAck(syn);
    }
    ownFirst = random.nextInt();
    state = State.HALF_OPEN;
    if (syn.data().length > 0 || !options(syn, FAST_OPEN).isEmpty()) {
      state = State.OPEN;
      accepted = syn;
      store(0, syn.data());
    }
    return synAck(syn);
  }

  private void store(int offset, byte[] data) {
    for (int i = Math.max(0, received - offset); i < data.length; i++) {
      if (newerBytesWin || !bytes.containsKey(offset + i)) {
        bytes.put(offset + i, data[i]);
      }
    }
    while (bytes.containsKey(received)) {
      received++;
    }
  }

  private Segment synAck(Segment in) {
    byte[] mss = ByteBuffer.allocate(4).putInt(0x020405b4).array();
    return in.answer(ownFirst - 1, first + received, Frame.SYN | Frame.ACK).with(mss);
  }

  private Segment ack(Segment in) {
    return in.answer(ownFirst + sent, first + received, Frame.ACK);
  }

  private static Segment reset(Segment in) {
    return in.answer(in.acknowledges(), 0, Frame.RST);
  }
}
