package dev.sluice.bench.packet;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.options.XdpMode;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Builds the test data of the packet benchmarks: a service for each forwarding method and address
 * family, and the Ethernet frames of TCP segments for these services.
 */
public final class Frames {
  public static final int FIN = 0x01;
  public static final int SYN = 0x02;
  public static final int RST = 0x04;
  public static final int ACK = 0x10;

  /** A plane that is attached to nothing. */
  public static final PlaneOptions PLANE =
      PlaneOptions.of(Path.of("/bench"), XdpMode.AUTO, List.of());

  /** MSS, SACK permitted, timestamps, window scale. */
  private static final byte[] SYN_OPTIONS =
      HexFormat.of().parseHex("020405b40402080a000010000000000001030307");

  private static final byte[] TIMESTAMP_OPTIONS =
      HexFormat.of().parseHex("0101080a0000100100002000");

  private static final int SERVERS_PORT = 8080;
  private static final int MIXED_PORT = 81;

  /** What servers with full NAT see, by family: each address has ports for 36,000 connections. */
  private static final List<FullNat> LOCAL = List.of(locals("10.200.1."), locals("fd02::1:"));

  private static FullNat locals(String beginning) {
    return new FullNat(
        IntStream.range(0, 250).mapToObj(i -> address(beginning + i)).toList(),
        ClientAddress.HIDDEN);
  }

  private Frames() {}

  /** The last byte of a service's address. */
  private static int last(ForwardingMethod method) {
    return switch (method) {
      case DR -> 16;
      case NAT -> 17;
      case TUN -> 18;
      case FULLNAT -> 19;
    };
  }

  static InetAddress address(String text) {
    try {
      return InetAddress.getByName(text);
    } catch (UnknownHostException e) {
      throw new AssertionError("addresses are literal", e);
    }
  }

  private static InetAddress virtual(ForwardingMethod method, boolean ipv6) {
    return address((ipv6 ? "2001:db8:1::c000:2" : "192.0.2.") + hex(last(method), ipv6));
  }

  private static String hex(int number, boolean ipv6) {
    return ipv6 ? "%02x".formatted(number) : Integer.toString(number);
  }

  private static InetAddress server(ForwardingMethod method, boolean ipv6, int number) {
    int last = last(method) * 8 + number;
    return address((ipv6 ? "fd02::" : "10.200.0.") + hex(last, ipv6));
  }

  /** A service for each of these methods and each family. */
  static ServiceTable table(ForwardingMethod... methods) {
    List<ServiceTable.Service> services = new ArrayList<>();
    for (ForwardingMethod method : methods) {
      services.add(service(method, false));
      services.add(service(method, true));
    }
    return new ServiceTable(services);
  }

  /**
   * Returns a service with four servers of different weights. With NAT or full NAT it has only one
   * server, so that the source of the replies is known.
   */
  public static ServiceTable.Service service(ForwardingMethod method, boolean ipv6) {
    List<Real> reals = new ArrayList<>();
    boolean nat = method.translates();
    for (int i = 1; i <= (nat ? 1 : 4); i++) {
      RealKey key = new RealKey(server(method, ipv6, i), nat ? SERVERS_PORT : 80);
      reals.add(
          new Real(key, i, method, 0, 0, Tunnel.ipip(), LOCAL.get(ipv6 ? 1 : 0), Exclusion.NONE));
    }
    var key = new VirtualServer.Key(virtual(method, ipv6), 80, Protocol.TCP);
    return new ServiceTable.Service(
        key,
        ServiceTable.Scheduling.of("wrr"),
        ServiceTable.Persistence.NONE,
        ServiceTable.Features.NONE,
        reals);
  }

  /** A service of IPv4 with this scheduler, and servers of the weights 1 to 4. */
  static ServiceTable.Service direct(String scheduler, int servers) {
    return service(ForwardingMethod.DR, scheduler, servers, LOCAL.getFirst());
  }

  /** The same with full NAT, from so many local addresses. */
  static ServiceTable.Service fullNat(int servers, int addresses, ClientAddress clientAddress) {
    var local = IntStream.range(0, addresses).mapToObj(i -> address("10.200.1." + i)).toList();
    return service(ForwardingMethod.FULLNAT, "wrr", servers, new FullNat(local, clientAddress));
  }

  private static ServiceTable.Service service(
      ForwardingMethod method, String scheduler, int servers, FullNat local) {
    List<Real> reals = new ArrayList<>();
    for (int i = 0; i < servers; i++) {
      RealKey key = new RealKey(address("10.200.0." + (1 + i)), 80);
      reals.add(new Real(key, 1 + i % 4, method, 0, 0, Tunnel.ipip(), local, Exclusion.NONE));
    }
    var key = new VirtualServer.Key(virtual(method, false), 80, Protocol.TCP);
    return new ServiceTable.Service(
        key,
        ServiceTable.Scheduling.of(scheduler),
        ServiceTable.Persistence.NONE,
        ServiceTable.Features.NONE,
        reals);
  }

  /** The SYN of this frame's connection, with the options of a Linux client. */
  public static byte[] syn(byte[] frame) {
    return withOptions(frame, SYN, SYN_OPTIONS);
  }

  /** This frame with timestamps, as Linux sends its segments. */
  static byte[] withTimestamps(byte[] frame) {
    return withOptions(frame, ACK, TIMESTAMP_OPTIONS);
  }

  /** This frame of IPv4 with other numbers. */
  static byte[] numbered(byte[] frame, int sequence, int acknowledged) {
    return ByteBuffer.wrap(frame.clone()).putInt(38, sequence).putInt(42, acknowledged).array();
  }

  private static byte[] withOptions(byte[] frame, int flags, byte[] options) {
    boolean ipv6 = frame[12] == (byte) 0x86;
    int tcp = ipv6 ? 54 : 34;
    int header = 20 + options.length;
    ByteBuffer f = ByteBuffer.allocate(ipv6 ? 96 : 80).put(frame, 0, tcp + 20).put(options);
    f.putShort(ipv6 ? 18 : 16, (short) (ipv6 ? header : 20 + header));
    return f.put(tcp + 12, (byte) (header << 2)).put(tcp + 13, (byte) flags).array();
  }

  /**
   * Returns a direct routing service on another port, which has an extra server with full NAT and
   * weight 0.
   */
  static ServiceTable.Service mixed() {
    List<Real> reals = new ArrayList<>();
    for (int i = 0; i <= 4; i++) {
      ForwardingMethod method = i == 0 ? ForwardingMethod.FULLNAT : ForwardingMethod.DR;
      RealKey key = new RealKey(server(method, false, i), MIXED_PORT);
      reals.add(new Real(key, i, method, 0, 0, Tunnel.ipip(), LOCAL.getFirst(), Exclusion.NONE));
    }
    var key = new VirtualServer.Key(virtual(ForwardingMethod.DR, false), MIXED_PORT, Protocol.TCP);
    return new ServiceTable.Service(
        key,
        ServiceTable.Scheduling.of("wrr"),
        ServiceTable.Persistence.NONE,
        ServiceTable.Features.NONE,
        reals);
  }

  /** A request to that service. */
  static byte[] mixedRequest() {
    return frame(client(false), 40000, virtual(ForwardingMethod.DR, false), MIXED_PORT);
  }

  /** A request of the first client, 10.0.0.0 or fd00::a00:0. */
  public static byte[] request(ForwardingMethod method, boolean ipv6) {
    return frame(client(ipv6), 40000, virtual(method, ipv6), 80);
  }

  /** A packet for an address that no service has. */
  static byte[] toUnknownAddress(boolean ipv6) {
    return frame(client(ipv6), 40000, address(ipv6 ? "2001:db8:1::99" : "192.0.2.99"), 80);
  }

  /** An answer of NAT's server to the first client. */
  static byte[] reply(boolean ipv6) {
    return frame(server(ForwardingMethod.NAT, ipv6, 1), SERVERS_PORT, client(ipv6), 40000);
  }

  private static InetAddress client(boolean ipv6) {
    return address(ipv6 ? "fd00::a00:0" : "10.0.0.0");
  }

  /** A TCP segment in 64 bytes of IPv4 or 80 of IPv6, to the MAC of lo. */
  private static byte[] frame(InetAddress from, int port, InetAddress to, int toPort) {
    boolean ipv6 = from.getAddress().length == 16;
    ByteBuffer f = ByteBuffer.allocate(ipv6 ? 80 : 64);
    f.position(12);
    if (ipv6) {
      f.putShort((short) 0x86dd).putInt(6 << 28).putShort((short) 26).put((byte) 6).put((byte) 64);
    } else {
      f.putShort((short) 0x0800).putShort((short) 0x4500).putShort((short) 50);
      f.putInt(0x4000).put((byte) 64).put((byte) 6).putShort((short) 0x1234);
    }
    f.put(from.getAddress()).put(to.getAddress());
    f.putShort((short) port).putShort((short) toPort).putLong(1);
    f.put((byte) 0x50).put((byte) ACK).putShort((short) 512).putShort((short) 0x1234);
    return f.array();
  }
}
