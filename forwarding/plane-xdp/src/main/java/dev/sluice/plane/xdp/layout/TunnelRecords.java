package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.Tunnel;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;

/**
 * The tunnels of real servers with method TUN, one record each, as {@code datapath/packet/encap.h}
 * reads them.
 */
public final class TunnelRecords {
  private static final int IPV4_HEADER = 20;
  private static final int IPV6_HEADER = 40;
  private static final int GUE_HEADERS = 12;
  private static final int GRE_HEADER = 4;
  private static final int GRE_CHECKSUM = 4;

  private final MemorySegment tunnels;
  private final RecordBuffer source = new RecordBuffer(Layout.Address.SIZE);

  /** All behind the source. */
  private final RecordBuffer rest = new RecordBuffer(Layout.Tunnel.SIZE - Layout.Tunnel.ADDRESS);

  public TunnelRecords(MemorySegment tunnels) {
    this.tunnels = tunnels;
  }

  private static long line(int real) {
    return (long) real * Layout.Tunnel.SIZE;
  }

  /** Everything but the source, which belongs to the way there. */
  public void write(int real, InetAddress address, Tunnel tunnel) {
    byte[] bytes = address.getAddress();
    int kind =
        switch (tunnel.type()) {
          case IPIP -> Layout.TUNNEL_IPIP;
          case GUE -> Layout.TUNNEL_GUE;
          case GRE -> Layout.TUNNEL_GRE;
        };
    int flags =
        switch (tunnel.checksum()) {
          case NONE -> 0;
          case CSUM -> Layout.TUNNEL_CHECKSUM;
          case REMCSUM -> Layout.TUNNEL_REMOTE_CHECKSUM;
        };
    rest.clear();
    rest.put(0, bytes);
    rest.putShort(behindSource(Layout.Tunnel.PORT), ServiceIndex.port(tunnel.port()));
    rest.putByte(behindSource(Layout.Tunnel.KIND), kind);
    rest.putByte(behindSource(Layout.Tunnel.FLAGS), flags);
    rest.putByte(behindSource(Layout.Tunnel.IPV6), bytes.length == 16 ? 1 : 0);
    rest.copyTo(tunnels, line(real) + Layout.Tunnel.ADDRESS);
  }

  private static int behindSource(int field) {
    return field - Layout.Tunnel.ADDRESS;
  }

  /** Reads the tunnel of a plane that was taken over. */
  public Tunnel read(int real) {
    long at = line(real);
    Tunnel.Type type =
        switch (tunnels.get(JAVA_BYTE, at + Layout.Tunnel.KIND)) {
          case Layout.TUNNEL_GUE -> Tunnel.Type.GUE;
          case Layout.TUNNEL_GRE -> Tunnel.Type.GRE;
          default -> Tunnel.Type.IPIP;
        };
    Tunnel.Checksum checksum =
        switch (tunnels.get(JAVA_BYTE, at + Layout.Tunnel.FLAGS)) {
          case Layout.TUNNEL_CHECKSUM -> Tunnel.Checksum.CSUM;
          case Layout.TUNNEL_REMOTE_CHECKSUM -> Tunnel.Checksum.REMCSUM;
          default -> Tunnel.Checksum.NONE;
        };
    int port = ServiceIndex.port(tunnels.get(JAVA_SHORT, at + Layout.Tunnel.PORT) & 0xffff);
    return new Tunnel(type, port, checksum);
  }

  /** The outer header's source: ours, on the way there. */
  public void source(int real, InetAddress from) {
    source.clear();
    source.put(0, from.getAddress());
    source.copyTo(tunnels, line(real) + Layout.Tunnel.SOURCE);
  }

  /** Bytes that a tunnel puts in front of a packet, at most (docs/development/ipvs.md#tunnels). */
  public static int overhead(InetAddress address, Tunnel tunnel) {
    int outer = address.getAddress().length == 4 ? IPV4_HEADER : IPV6_HEADER;
    return outer
        + switch (tunnel.type()) {
          case IPIP -> 0;
          case GUE -> GUE_HEADERS;
          case GRE -> GRE_HEADER + (tunnel.checksum() == Tunnel.Checksum.NONE ? 0 : GRE_CHECKSUM);
        };
  }
}
