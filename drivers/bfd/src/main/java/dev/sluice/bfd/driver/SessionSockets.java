package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSettings.Ends;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.PortOwner;
import dev.sluice.linux.socket.RawIpSocket.Family;
import dev.sluice.linux.socket.SourceFilter;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives sessions their sockets and interfaces; where something is missing it looks again each
 * second.
 */
final class SessionSockets implements AutoCloseable {
  private static final long LOOK_AGAIN_NANOS = 1_000_000_000L;
  private static final long GUARD_NANOS = 10_000_000_000L;
  private static final int FARTHEST = 255;

  private final BfdEngine engine;
  private final PacketReceiver receiver;
  private final InterfaceLookup links = new InterfaceLookup();
  private final List<ControlPort> ports = new ArrayList<>();
  private final EventLoop.Timer timer;
  private final EventLoop.Timer guardTimer;

  /** Whether a flood of packets was reported. */
  private boolean floodReported;

  /** Ports that other programs have, with the programs' names as far as they are known. */
  private final Map<Integer, String> held = new HashMap<>();

  /** The ports at which peers may call that are not configured. */
  private final Set<ControlPort.Key> callerPorts = new HashSet<>();

  SessionSockets(BfdEngine engine, PacketReceiver receiver) {
    this.engine = engine;
    this.receiver = receiver;
    this.timer = engine.loop.timer(this::look);
    this.guardTimer = engine.loop.timer(this::open);
  }

  Map<Integer, String> heldPorts() {
    return Map.copyOf(held);
  }

  @Nullable String near(InetAddress address, int ifindex) {
    return links.near(address, ifindex, engine.table.callers().devices());
  }

  /**
   * Whether a neighbour may speak by this interface. A session that names one is not asked about,
   * nor one with routers on its way. Where the neighbour moved to, as after a failover, is found
   * when it speaks from there.
   */
  boolean leadsTo(RunningSession running, int ifindex) {
    if (running.ifindex != 0 || running.settings().ends().multihop()) {
      return true;
    }
    NeighbourInterfaces known = running.peerInterfaces;
    long now = engine.loop.nowNanos();
    if (known.old(ifindex, now)) {
      try {
        known = new NeighbourInterfaces(links.towards(running.settings().ends().peer()), now);
        running.peerInterfaces = known;
      } catch (SyscallException _) {
        // No descriptor or memory was left to look; it most likely is where it was.
      }
    }
    return known.mayBe(ifindex);
  }

  void forgetSubnets() {
    floodReported = false;
    links.forget();
  }

  /** Lets a session begin, or says what it waits for. */
  void give(RunningSession running) {
    String reason = attempt(running);
    if (!reason.isEmpty()) {
      lookAgain();
      if (!reason.equals(running.waitsFor)
          && !held.containsKey(number(running.settings().ends()))) {
        engine.listener.on(new BfdEvent.SessionWaits(running.party(), reason));
      }
    }
    open();
    running.waitsFor = reason;
    if (reason.isEmpty()) {
      engine.table.updateSettings(running);
      engine.arm(running);
    }
  }

  private static int number(Ends ends) {
    return ends.multihop() ? ControlPort.MULTIHOP : ControlPort.SINGLE_HOP;
  }

  private String attempt(RunningSession running) {
    Ends ends = running.settings().ends();
    try {
      String vrf = ends.vrf() == null ? "" : ends.vrf();
      String device = ends.device();
      int ifindex = 0;
      if (device != null) {
        InterfaceLookup.Place place = links.find(device);
        if (place == null) {
          return "there is no interface " + device;
        }
        ifindex = place.ifindex();
        vrf = vrf.isEmpty() ? place.vrf() : vrf;
      }
      ControlPort port = port(new ControlPort.Key(Family.of(ends.peer()), number(ends), vrf));
      if (port == null) {
        return "another program has UDP port " + number(ends);
      }
      PacketSender sender =
          PacketSender.open(
              running.settings(),
              device == null ? vrf : device,
              ifindex,
              number(ends),
              engine.random);
      if (running.sender != null) {
        running.sender.close();
      }
      running.sender = sender;
      running.sendFailed = false;
      running.port = port;
      running.ifindex = ifindex;
      running.dropped = port.socket.dropped();
      return "";
    } catch (SyscallException e) {
      return String.valueOf(e.getMessage());
    }
  }

  // --- ports ------------------------------------------------------------------------------------

  private @Nullable ControlPort port(ControlPort.Key key) {
    for (ControlPort port : ports) {
      if (port.key.equals(key)) {
        return port;
      }
    }
    ControlPort opened = ControlPort.open(key, ports);
    if (opened == null) {
      if (held.putIfAbsent(key.number(), "") == null) {
        findHolder(key.number());
      }
      return null;
    }
    if (held.remove(key.number()) != null) {
      engine.listener.on(new BfdEvent.PortFree(key.number()));
    }
    opened.watch(engine.loop, _ -> receiver.ready(opened));
    ports.add(opened);
    return opened;
  }

  /** Looking through all processes takes its time: on a thread of its own. */
  private void findHolder(int number) {
    Thread _ =
        Thread.ofPlatform()
            .name("bfd-port")
            .daemon()
            .start(() -> {
              String holder = PortOwner.ofUdp(number).orElse("");
              engine.loop.execute(() -> {
                if (held.replace(number, holder) != null) {
                  engine.listener.on(new BfdEvent.PortHeld(number, holder));
                }
              });
            });
  }

  // --- too many packets -------------------------------------------------------------------------

  /**
   * Packets that belong to no session come all the time: for a while the kernel drops what cannot
   * be a neighbour's. Callers cannot be known before, but are never beyond a router.
   */
  void guard(ControlPort port, InetAddress sender) {
    List<InetAddress> neighbours = new ArrayList<>();
    int leastTtl = FARTHEST;
    for (RunningSession running : engine.table.sessions()) {
      if (running.port == port) {
        neighbours.add(running.settings().ends().peer());
        leastTtl = Math.min(leastTtl, running.settings().hops().least());
      }
    }
    if (callerPorts.contains(port.key)) {
      neighbours.clear();
    }
    try {
      if (port.guard(new SourceFilter(neighbours, leastTtl)) && !floodReported) {
        floodReported = true;
        engine.listener.on(
            new BfdEvent.Warning(
                ("more than %d packets a second come to UDP port %d that belong to no session,"
                        + " the last one from %s: the kernel now drops packets from unknown senders")
                    .formatted(
                        UnmatchedPacketRate.MOST, port.key.number(), Addresses.text(sender))));
      }
      guardTimer.after(GUARD_NANOS);
    } catch (SyscallException _) {
      // No memory was left for a filter: they are dropped here.
    }
  }

  /** Packets of all senders are read again, so that new neighbours are heard, too. */
  private void open() {
    ports.forEach(ControlPort::open);
  }

  // --- who needs them ---------------------------------------------------------------------------

  /** Closes ports that no session and no caller needs: other programs can have them. */
  void closeUnused() {
    openForCallers();
    Set<ControlPort> used = new HashSet<>();
    Set<Integer> wanted = new HashSet<>();
    callerPorts.forEach(key -> wanted.add(key.number()));
    engine
        .table
        .sessions()
        .forEach(running -> {
          wanted.add(number(running.settings().ends()));
          if (running.port != null) {
            used.add(running.port);
          }
        });
    held.keySet().retainAll(wanted);
    ports.removeIf(port -> {
      boolean unused = !used.contains(port) && !callerPorts.contains(port.key);
      if (unused) {
        port.close();
      }
      return unused;
    });
  }

  private void openForCallers() {
    callerPorts.clear();
    for (String device : engine.table.callers().devices()) {
      InterfaceLookup.Place place = links.find(device);
      if (place == null) {
        lookAgain();
        continue;
      }
      for (Family family : Family.values()) {
        ControlPort.Key key = new ControlPort.Key(family, ControlPort.SINGLE_HOP, place.vrf());
        callerPorts.add(key);
        try {
          if (port(key) == null) {
            lookAgain();
          }
        } catch (SyscallException _) {
          // IPv6 may be switched off.
        }
      }
    }
  }

  // --- again ------------------------------------------------------------------------------------

  /** Something is missing; it may come. */
  void lookAgain() {
    if (!timer.armed()) {
      timer.after(LOOK_AGAIN_NANOS);
    }
  }

  private void look() {
    for (int i = 0; i < engine.table.sessions().size(); i++) {
      RunningSession running = engine.table.sessions().get(i);
      if (!running.waitsFor.isEmpty() || (running.sendFailed && moved(running))) {
        give(running);
      }
      running.sendFailed = false;
    }
    openForCallers();
  }

  /**
   * Whether the interface was deleted and created again: the socket still belongs to the old one.
   */
  private boolean moved(RunningSession running) {
    String device = running.settings().ends().device();
    InterfaceLookup.Place place = device == null ? null : links.find(device);
    return place != null && place.ifindex() != running.ifindex;
  }

  @Override
  public void close() {
    timer.cancel();
    guardTimer.cancel();
    ports.forEach(ControlPort::close);
    ports.clear();
    links.close();
  }
}
