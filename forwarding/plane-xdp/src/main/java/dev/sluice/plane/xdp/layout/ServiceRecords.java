package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.bpf.Jiffies;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Force;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Timeouts;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.BitSet;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The records of the services, as the programs read them, and their numbers. {@code ScheduleRings}
 * writes the rings in a record, {@code TrafficCounters} the counters.
 */
public final class ServiceRecords {
  private final MemorySegment services;
  private final int limit;
  private final int jiffiesPerSecond = Jiffies.perSecond();
  private final BitSet used = new BitSet();

  /**
   * @param limit lines, the one of number 0 included
   */
  public ServiceRecords(MemorySegment services, int limit) {
    this.services = services;
    this.limit = limit;
    used.set(0); // 0 in a key means that there is none
  }

  private static long line(int service) {
    return (long) service * Layout.Service.SIZE;
  }

  public int limit() {
    return limit;
  }

  public boolean full() {
    return used.cardinality() == limit;
  }

  /** Takes a number for a new service, whose record has only its key yet. */
  public int allocate(VirtualServer.Key key) {
    int service = used.nextClearBit(1);
    used.set(service);
    services.asSlice(line(service), Layout.Service.SIZE).fill((byte) 0);
    name(service, key);
    return service;
  }

  /** Takes the numbers that an adopted plane uses. */
  public void adopt(int service) {
    used.set(service);
  }

  public void free(int service) {
    flags(service, 0);
    used.clear(service);
  }

  private void name(int service, VirtualServer.Key key) {
    long at = line(service);
    services.set(JAVA_LONG, at + Layout.Service.KEY, ServiceIndex.key(key));
    if (key.mark() != 0) {
      services.set(JAVA_INT, at + Layout.Service.MARK, (int) key.mark());
      services.set(
          JAVA_BYTE,
          at + Layout.Service.FAMILY,
          (byte) (key.ipv6() ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4));
      return;
    }
    AddressBytes.write(services, at + Layout.Service.ADDRESS, key.address());
    services.set(JAVA_BYTE, at + Layout.Service.FAMILY, (byte) AddressBytes.family(key.address()));
    services.set(JAVA_BYTE, at + Layout.Service.PROTOCOL, (byte) key.protocol().number());
    services.set(JAVA_SHORT, at + Layout.Service.PORT, (short) ServiceIndex.port(key.port()));
  }

  /** The service's key. */
  public VirtualServer.Key key(int service) {
    long at = line(service);
    long key = services.get(JAVA_LONG, at + Layout.Service.KEY);
    if (services.get(JAVA_INT, at + Layout.Service.MARK) != 0) {
      return VirtualServer.Key.ofMark(key & 0xffffffffL, (key & ServiceIndex.MARK6) == 0 ? 4 : 6);
    }
    int protocol = services.get(JAVA_BYTE, at + Layout.Service.PROTOCOL) & 0xff;
    return new VirtualServer.Key(
        address(service),
        ServiceIndex.port(services.get(JAVA_SHORT, at + Layout.Service.PORT) & 0xffff),
        Protocol.of(protocol));
  }

  public InetAddress address(int service) {
    long at = line(service);
    int family = services.get(JAVA_BYTE, at + Layout.Service.FAMILY);
    return AddressBytes.read(services, at + Layout.Service.ADDRESS, family);
  }

  public int flags(int service) {
    return services.get(JAVA_INT, line(service) + Layout.Service.FLAGS);
  }

  private void flags(int service, int flags) {
    SharedMemory.putInt(services, line(service) + Layout.Service.FLAGS, flags);
  }

  /** Marks the service as removed: its packets pass, and its record stays for its connections. */
  public void removed(int service) {
    flags(service, Layout.SERVICE_USED | Layout.SERVICE_REMOVED);
  }

  /** Makes lblc and lblcr forget their destinations. */
  public void newEpoch(int service, int now) {
    SharedMemory.putInt(services, line(service) + Layout.Service.EPOCH_START, now);
    SharedMemory.putInt(
        services, line(service) + Layout.Service.EPOCH, ThreadLocalRandom.current().nextInt());
  }

  public void persistence(int service, Persistence persistence) {
    long jiffies = persistence.timeoutSeconds() * jiffiesPerSecond;
    int bits = persistence.clientPrefix();
    int mask = bits == 0 ? 0 : -1 << (32 - Math.min(32, bits));
    long at = line(service);
    services.set(JAVA_BYTE, at + Layout.Service.CLIENT_PREFIX, (byte) bits);
    SharedMemory.putInt(services, at + Layout.Service.CLIENT_MASK, Integer.reverseBytes(mask));
    SharedMemory.putInt(
        services, at + Layout.Service.PERSISTENCE, (int) Math.min(Integer.MAX_VALUE / 2, jiffies));
  }

  /** Writes the features; the service no longer counts as removed. */
  public void features(int service, Features features) {
    long at = line(service);
    Timeouts own = features.timeouts();
    int[] seconds = {own.tcp(), own.tcpFin(), own.udp()};
    for (int i = 0; i < seconds.length; i++) {
      SharedMemory.putInt(
          services, at + Layout.Service.TIMEOUT + i * 4L, seconds[i] * jiffiesPerSecond);
    }
    SharedMemory.putInt(services, at + Layout.Service.RATE_LIMIT, features.newConnections());
    SharedMemory.putInt(
        services, at + Layout.Service.CLIENT_RATE_LIMIT, features.newConnectionsPerClient());
    // A SYN proxy that is on stays so, also for another daemon, until the flood is over.
    boolean calm = features.synProxy().above() > 0 && !isProxying(service);
    flags(service, flags(features) | (calm ? Layout.SERVICE_SYNPROXY_IDLE : 0));
  }

  /** Until the next {@link #features}, only clients that its list allows may come. */
  public void refuseStrangers(int service) {

    flags(service, (flags(service) | Layout.SERVICE_ACCESS_LIST) & ~Layout.SERVICE_DEFAULT_ALLOW);
  }

  /** Whether the service's SYNs are answered with cookies now. */
  public boolean isProxying(int service) {
    int both = Layout.SERVICE_SYNPROXY | Layout.SERVICE_SYNPROXY_IDLE;
    return (flags(service) & both) == Layout.SERVICE_SYNPROXY;
  }

  /** Switches the SYN proxy of a service that has one. */
  public void proxying(int service, boolean on) {
    flags(
        service,
        (flags(service) & ~Layout.SERVICE_SYNPROXY_IDLE) | (on ? 0 : Layout.SERVICE_SYNPROXY_IDLE));
  }

  /** With a SYN proxy: SYNs less completed handshakes. Only differences mean something. */
  public int halfOpen(int service) {
    return SharedMemory.getInt(services, line(service) + Layout.Service.HALF_OPEN);
  }

  private static int flags(Features features) {
    int lost =
        switch (features.lostServer()) {
          case PLANE -> 0;
          case DROP -> Layout.SERVICE_LOST_DROP;
          case RESET -> Layout.SERVICE_LOST_RESET;
          case RESCHEDULE -> Layout.SERVICE_LOST_RESCHEDULE;
        };
    return Layout.SERVICE_USED
        | lost
        | (features.engine() == null ? 0 : Layout.SERVICE_SIP)
        | (features.force() == Force.BY_ROUTE ? Layout.SERVICE_BY_ROUTE : 0)
        | (features.force() == Force.EXCEPT_FROM_DIRECTORS ? Layout.SERVICE_LOCAL_SERVER : 0)
        | (features.redispatch() ? Layout.SERVICE_REDISPATCH : 0)
        | (features.mayRecover() ? Layout.SERVICE_MAY_RECOVER : 0)
        | (features.probesIdle() ? Layout.SERVICE_PROBES_IDLE : 0)
        | (features.connectionLog() == null ? 0 : Layout.SERVICE_LOGGED)
        | (features.onePacket() ? Layout.SERVICE_ONE_PACKET : 0)
        | (features.access().everybody() ? 0 : Layout.SERVICE_ACCESS_LIST)
        | (features.access().allow().isEmpty() ? Layout.SERVICE_DEFAULT_ALLOW : 0)
        | (features.synProxy().wanted() ? Layout.SERVICE_SYNPROXY : 0)
        | (features.timeouts().equals(Timeouts.PLANE) ? 0 : Layout.SERVICE_CUSTOM_TIMEOUTS);
  }
}
