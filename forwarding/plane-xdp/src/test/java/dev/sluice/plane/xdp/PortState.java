package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * The states of a {@code struct local_port}. Offsets and bits are written out as they were
 * released: other versions read them, so they must not follow a change of the headers.
 */
record PortState(
    long key, int phase, int flags, int header, int ends, boolean shifted, int proxyState) {
  enum Life {
    UNANSWERED,
    OPEN,
    CLOSING,
    FINISHED
  }

  enum Delivery {
    NONE,
    NEW,
    UNCONFIRMED,
    DUE,
    SENT,
    DONE
  }

  enum Proxy {
    NONE,
    WAITING,
    OPEN
  }

  /** The slot of a plane that has only one port. */
  static final class Slot {
    private final MemorySegment ports;
    private final MemorySegment proxied;
    private long place;

    Slot(PlaneMaps maps) {
      ports = maps.map("local_ports").mmap();
      proxied = maps.map("proxied_ports").mmap();
    }

    PortState read() {
      while (ports.get(JAVA_LONG, place * Layout.LocalPort.SIZE + Layout.LocalPort.KEY) == 0) {
        place++;
      }
      MemorySegment port = ports.asSlice(place * Layout.LocalPort.SIZE, Layout.LocalPort.SIZE);
      return new PortState(
          port.get(JAVA_LONG, Layout.LocalPort.KEY),
          port.get(JAVA_SHORT, Layout.LocalPort.PHASE) & 0xffff,
          port.get(JAVA_SHORT, Layout.LocalPort.ADDR_FLAGS) & 0xfc00,
          port.get(JAVA_BYTE, Layout.LocalPort.HEADER_LEN) & 0xff,
          port.get(JAVA_INT, Layout.LocalPort.CLOSE_INFO),
          (port.get(JAVA_INT, Layout.LocalPort.SEQ_DELTA)
                  | port.get(JAVA_INT, Layout.LocalPort.TSVAL_DELTA)
                  | port.get(JAVA_INT, Layout.LocalPort.REPLY_SEQ_DELTA))
              != 0,
          proxied.get(JAVA_BYTE, place * Layout.SynproxyPort.SIZE + Layout.SynproxyPort.STATE) & 3);
    }

    void clear() {
      ports.asSlice(place * Layout.LocalPort.SIZE, Layout.LocalPort.SIZE).fill((byte) 0);
    }
  }

  int clientPort() {
    return Short.reverseBytes((short) (key >> 32)) & 0xffff;
  }

  Life life() {
    return switch (phase >> 12) {
      case 0b1000 -> Life.UNANSWERED;
      case 0b0000 -> Life.OPEN;
      case 0b0001, 0b0100, 0b0101, 0b0110 -> Life.CLOSING;
      case 0b0011, 0b0111 -> Life.FINISHED;
      default -> throw new AssertionError("no state of a port's life: " + this);
    };
  }

  Delivery delivery() {
    boolean unconfirmed = (header & 0x80) != 0;
    if ((flags & 0x2000) == 0) {
      if (method() == 0) {
        return unconfirmed ? Delivery.NEW : Delivery.NONE;
      }
      require(!unconfirmed, "only a confirmed stream can have its address");
      return Delivery.DONE;
    }
    require(method() != 0, "an awaited address has a method");
    if (unconfirmed) {
      return Delivery.UNCONFIRMED;
    }
    return sent() ? Delivery.SENT : Delivery.DUE;
  }

  Proxy proxy() {
    if ((flags & 0x4000) == 0) {
      return Proxy.NONE;
    }
    require(proxyState == 1 || proxyState == 2, "a proxied port is waiting or open");
    return proxyState == 1 ? Proxy.WAITING : Proxy.OPEN;
  }

  List<Enum<?>> states() {
    return List.of(life(), delivery(), proxy());
  }

  private int method() {
    return flags >> 10 & 3;
  }

  private boolean sent() {
    return (flags & 0x1000) != 0;
  }

  /** Fails if a TCP port must not be like this between two packets. */
  void requireLegal() {
    Delivery delivery = delivery();
    require(key > 0, "the port is unlocked");
    require(life() != Life.OPEN || phase == 0, "an open port keeps no number in its phase");
    require(delivery != Delivery.NEW, "the first segment chooses the method");
    require(
        ((header & 0x7f) != 0) == (method() > Layout.CLIENT_ADDR_TOA),
        "just the PROXY protocol has a header");
    if (sent() && method() != Layout.CLIENT_ADDR_TOA) {
      require(delivery == Delivery.SENT || delivery == Delivery.DONE, "no header goes too early");
    }
    if (proxy() == Proxy.WAITING) {
      require(
          delivery == Delivery.NONE || delivery == Delivery.UNCONFIRMED,
          "a server that has not answered has confirmed nothing");
    }
    if ((flags & 0x8000) == 0) {
      require(!shifted && proxy() == Proxy.NONE, "a port with offsets is slow");
      require(
          delivery == Delivery.NONE || method() == Layout.CLIENT_ADDR_TOA,
          "a port with a PROXY header is slow");
      require(
          delivery == Delivery.NONE || delivery == Delivery.DONE,
          "a port that owes Layout.CLIENT_ADDR_TOA is slow");
    }
  }

  void require(boolean holds, String rule) {
    if (!holds) {
      throw new AssertionError("broken rule: " + rule + ": " + this);
    }
  }
}
