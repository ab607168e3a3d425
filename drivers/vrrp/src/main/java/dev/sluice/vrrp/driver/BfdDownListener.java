package dev.sluice.vrrp.driver;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.linux.socket.SocketFilter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import java.lang.foreign.Arena;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Hears a neighbour say by BFD that it no longer hears this machine, and may be about to take over:
 * every MASTER that speaks to it answers with an advert. BFD's own thread hears that, too, but may
 * stand still. No other BFD packet gets here.
 */
final class BfdDownListener implements AutoCloseable {
  private static final int UDP = 17;

  /** RFC 5881: of a single hop. */
  private static final int PORT = 3784;

  /** Nobody beyond the link can send such packets. */
  private static final int LINK_ONLY = 255;

  /** Places after the IP headers: UDP's port, BFD's diagnostic and state (RFC 5880 4.1). */
  private static final int TO_PORT = 2;

  private static final int DIAGNOSTIC = 8;
  private static final int STATE = 9;

  /** "Control Detection Time Expired" in Down. */
  private static final SocketFilter TIMED_OUT =
      new SocketFilter().half(TO_PORT, PORT).bits(DIAGNOSTIC, 0x1f, 1).bits(STATE, 0xc0, 0x40);

  /** Read in one turn: a flood must not starve the timers. */
  private static final int PACKETS_PER_TURN = 16;

  private final EventLoop loop;
  private final VrrpListener listener;
  private final Runnable woke;
  private final Consumer<InetAddress> asks;
  private final PacketBuffer in;
  private final List<Ear> ears = new ArrayList<>();

  private record Ear(RawIpSocket socket, EventLoop.Watch watch) {}

  /**
   * Does not listen yet.
   *
   * @param woke is run before packets are read
   * @param asks is given each neighbour that no longer hears us
   */
  BfdDownListener(
      EventLoop loop,
      VrrpListener listener,
      Arena arena,
      Runnable woke,
      Consumer<InetAddress> asks) {
    this.loop = loop;
    this.listener = listener;
    this.woke = woke;
    this.asks = asks;
    this.in = new PacketBuffer(arena, 128);
  }

  /** Listens from now on, or no longer. */
  void listen(boolean yes) {
    if (!yes) {
      close();
    } else if (ears.isEmpty()) {
      for (RawIpSocket.Family family : RawIpSocket.Family.values()) {
        open(family);
      }
    }
  }

  private void open(RawIpSocket.Family family) {
    try {
      RawIpSocket socket = RawIpSocket.open(family, UDP);
      ears.add(new Ear(socket, loop.watch(socket.fd(), EventLoop.READ, _ -> read(socket))));
      socket.accept(TIMED_OUT);
    } catch (SyscallException e) {
      if (family == RawIpSocket.Family.IPV4) { // IPv6 may be switched off
        listener.on(
            new VrrpEvent.Warning(
                "",
                "a neighbour whose BFD session with this machine times out may take over, although this machine is up: "
                    + e.getMessage()));
      }
    }
  }

  private void read(RawIpSocket socket) {
    woke.run();
    for (int i = 0; i < PACKETS_PER_TURN && socket.receive(in) >= 0; i++) {
      if (in.hopLimit() == LINK_ONLY) {
        asks.accept(in.source());
      }
    }
  }

  @Override
  public void close() {
    ears.forEach(ear -> {
      ear.watch().close();
      ear.socket().close();
    });
    ears.clear();
  }
}
