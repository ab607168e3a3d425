package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.bpf.Jiffies;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Timeouts;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.BitSet;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Reads and writes the records ({@code struct service}) in the BPF map of services, and allocates
 * their indexes. The BPF programs and the connection entries refer to a service by its index in
 * this map.
 *
 * <p>This class writes a service's key, flags, persistence, timeouts and rate limits. {@code
 * ScheduleWriter} writes the schedules in the same record, and {@code TrafficCounters} its
 * counters. Used on the thread that owns the plane, while the BPF programs read the records
 * concurrently.
 */
public final class ServiceRecords {
  private final MemorySegment services;
  private final int limit;
  private final int jiffiesPerSecond = Jiffies.perSecond();
  private final BitSet used = new BitSet();

  /**
   * Wraps the mapped memory of the map.
   *
   * @param limit the number of records, including the unused one at index 0
   */
  public ServiceRecords(MemorySegment services, int limit) {
    this.services = services;
    this.limit = limit;
    used.set(0); // index 0 means "no service"
  }

  private static long offsetOf(int service) {
    return (long) service * Layout.Service.SIZE;
  }

  public int limit() {
    return limit;
  }

  public boolean isFull() {
    return used.cardinality() == limit;
  }

  /**
   * Allocates an index for a new service, and returns it. The service's record is empty except for
   * its key.
   */
  public int allocate(VirtualServer.Key key) {
    int service = used.nextClearBit(1);
    used.set(service);
    services.asSlice(offsetOf(service), Layout.Service.SIZE).fill((byte) 0);
    writeKey(service, key);
    return service;
  }

  /** Marks an index as allocated, because an adopted plane uses it. */
  public void adopt(int service) {
    used.set(service);
  }

  public void free(int service) {
    flags(service, 0);
    used.clear(service);
  }

  private void writeKey(int service, VirtualServer.Key key) {
    long offset = offsetOf(service);
    services.set(JAVA_LONG, offset + Layout.Service.KEY, EndpointHashTable.key(key));
    if (key.mark() != 0) {
      services.set(JAVA_INT, offset + Layout.Service.MARK, (int) key.mark());
      services.set(
          JAVA_BYTE,
          offset + Layout.Service.FAMILY,
          (byte) (key.ipv6() ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4));
      return;
    }
    AddressBytes.write(services, offset + Layout.Service.ADDRESS, key.address());
    services.set(
        JAVA_BYTE, offset + Layout.Service.FAMILY, (byte) AddressBytes.family(key.address()));
    services.set(JAVA_BYTE, offset + Layout.Service.PROTOCOL, (byte) key.protocol().number());
    services.set(
        JAVA_SHORT,
        offset + Layout.Service.PORT,
        (short) EndpointHashTable.swapPortBytes(key.port()));
  }

  /** Reads the key of the service with this index. */
  public VirtualServer.Key key(int service) {
    long offset = offsetOf(service);
    long key = services.get(JAVA_LONG, offset + Layout.Service.KEY);
    if (services.get(JAVA_INT, offset + Layout.Service.MARK) != 0) {
      return VirtualServer.Key.ofMark(
          key & 0xffffffffL, (key & EndpointHashTable.MARK_IPV6_BIT) == 0 ? 4 : 6);
    }
    int protocol = services.get(JAVA_BYTE, offset + Layout.Service.PROTOCOL) & 0xff;
    return new VirtualServer.Key(
        address(service),
        EndpointHashTable.swapPortBytes(
            services.get(JAVA_SHORT, offset + Layout.Service.PORT) & 0xffff),
        Protocol.of(protocol));
  }

  public InetAddress address(int service) {
    long offset = offsetOf(service);
    int family = services.get(JAVA_BYTE, offset + Layout.Service.FAMILY);
    return AddressBytes.read(services, offset + Layout.Service.ADDRESS, family);
  }

  public int flags(int service) {
    return services.get(JAVA_INT, offsetOf(service) + Layout.Service.FLAGS);
  }

  private void flags(int service, int flags) {
    SharedMemory.putInt(services, offsetOf(service) + Layout.Service.FLAGS, flags);
  }

  /**
   * Marks a service as removed. Its packets pass to the kernel, but its record stays for the sake
   * of its connection entries.
   */
  public void markRemoved(int service) {
    flags(service, Layout.SERVICE_USED | Layout.SERVICE_REMOVED);
  }

  /**
   * Makes the schedulers lblc and lblcr forget which servers they have assigned to destinations.
   */
  public void startNewEpoch(int service, int now) {
    SharedMemory.putInt(services, offsetOf(service) + Layout.Service.EPOCH_START, now);
    SharedMemory.putInt(
        services, offsetOf(service) + Layout.Service.EPOCH, ThreadLocalRandom.current().nextInt());
  }

  public void writePersistence(int service, Persistence persistence) {
    int jiffies = TimeoutJiffies.of(persistence.timeoutSeconds(), jiffiesPerSecond);
    int bits = persistence.clientPrefix();
    int mask = bits == 0 ? 0 : -1 << (32 - Math.min(32, bits));
    long offset = offsetOf(service);
    // Clients within one prefix count as the same client. IPv6 uses the prefix length, and IPv4 the
    // mask in network byte order.
    services.set(JAVA_BYTE, offset + Layout.Service.CLIENT_PREFIX, (byte) bits);
    SharedMemory.putInt(services, offset + Layout.Service.CLIENT_MASK, Integer.reverseBytes(mask));
    SharedMemory.putInt(
        services, offset + Layout.Service.PERSISTENCE, Math.min(Integer.MAX_VALUE / 2, jiffies));
  }

  /**
   * Writes a service's timeouts, rate limits and feature flags. This also clears the mark of {@link
   * #markRemoved}.
   */
  public void writeFeatures(int service, Features features) {
    long offset = offsetOf(service);
    Timeouts timeouts = features.timeouts();
    int[] seconds = {timeouts.tcp(), timeouts.tcpFin(), timeouts.udp()};
    for (int i = 0; i < seconds.length; i++) {
      SharedMemory.putInt(
          services,
          offset + Layout.Service.TIMEOUT + i * 4L,
          TimeoutJiffies.of(seconds[i], jiffiesPerSecond));
    }
    SharedMemory.putInt(services, offset + Layout.Service.RATE_LIMIT, features.newConnections());
    SharedMemory.putInt(
        services, offset + Layout.Service.CLIENT_RATE_LIMIT, features.newConnectionsPerClient());
    // An automatic SYN proxy starts switched off. If it is already on, it stays on until the flood
    // is over, even across a restart of the daemon.
    boolean proxyIdle = features.synProxy().above() > 0 && !isProxying(service);
    int covered = flags(service) & Layout.SERVICE_MATCH_COVERED;
    flags(service, flags(features) | covered | (proxyIdle ? Layout.SERVICE_SYNPROXY_IDLE : 0));
  }

  /**
   * Sets whether a match rule may give some of the service's packets to a firewall-mark service.
   */
  public void setMatchCovered(int service, boolean covered) {
    int others = flags(service) & ~Layout.SERVICE_MATCH_COVERED;
    flags(service, others | (covered ? Layout.SERVICE_MATCH_COVERED : 0));
  }

  /**
   * Denies all clients that the service's access list does not explicitly allow, until the next
   * call of {@link #writeFeatures}.
   */
  public void denyUnlistedClients(int service) {

    flags(service, (flags(service) | Layout.SERVICE_ACCESS_LIST) & ~Layout.SERVICE_DEFAULT_ALLOW);
  }

  /** Returns whether the service's SYNs are currently answered with SYN cookies. */
  public boolean isProxying(int service) {
    int proxyFlags = Layout.SERVICE_SYNPROXY | Layout.SERVICE_SYNPROXY_IDLE;
    return (flags(service) & proxyFlags) == Layout.SERVICE_SYNPROXY;
  }

  /** Switches the SYN proxy of a service that has one on or off. */
  public void setProxying(int service, boolean on) {
    flags(
        service,
        (flags(service) & ~Layout.SERVICE_SYNPROXY_IDLE) | (on ? 0 : Layout.SERVICE_SYNPROXY_IDLE));
  }

  /**
   * Returns the number of SYNs minus completed handshakes, for a service with a SYN proxy. Only the
   * difference between two readings is meaningful.
   */
  public int halfOpenCounter(int service) {
    return SharedMemory.getInt(services, offsetOf(service) + Layout.Service.HALF_OPEN);
  }

  private static int flags(Features features) {
    int lostServerFlags =
        switch (features.lostServer()) {
          case PLANE -> 0;
          case DROP -> Layout.SERVICE_LOST_DROP;
          case RESET -> Layout.SERVICE_LOST_RESET;
          case RESCHEDULE -> Layout.SERVICE_LOST_RESCHEDULE;
        };
    return Layout.SERVICE_USED
        | lostServerFlags
        | (features.engine() == null ? 0 : Layout.SERVICE_SIP)
        | (features.activation() == Activation.BY_ROUTE ? Layout.SERVICE_BY_ROUTE : 0)
        | (features.activation() == Activation.EXCEPT_FROM_DIRECTORS
            ? Layout.SERVICE_LOCAL_SERVER
            : 0)
        | (features.redispatch() ? Layout.SERVICE_REDISPATCH : 0)
        | (features.mayRecover() ? Layout.SERVICE_MAY_RECOVER : 0)
        | (features.probesIdleClients() ? Layout.SERVICE_PROBES_IDLE : 0)
        | (features.connectionLog() == null ? 0 : Layout.SERVICE_LOGGED)
        | (features.onePacket() ? Layout.SERVICE_ONE_PACKET : 0)
        | (features.access().allowsEverybody() ? 0 : Layout.SERVICE_ACCESS_LIST)
        | (features.access().allow().isEmpty() ? Layout.SERVICE_DEFAULT_ALLOW : 0)
        | (features.synProxy().wanted() ? Layout.SERVICE_SYNPROXY : 0)
        | (features.timeouts().equals(Timeouts.PLANE_DEFAULTS)
            ? 0
            : Layout.SERVICE_CUSTOM_TIMEOUTS);
  }
}
