package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.Tunnel;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;

/**
 * Reads and writes the tunnel parameters of real servers with the forwarding method TUN: the outer
 * addresses, the type (IPIP, GUE or GRE), the port and the checksum mode. The BPF map has one
 * record for each server index, which {@code datapath/packet/encap.h} reads to encapsulate a
 * packet. Used on the thread that owns the plane.
 */
public final class TunnelRecords {
  private static final int IPV4_HEADER_BYTES = 20;
  private static final int IPV6_HEADER_BYTES = 40;

  /** The UDP header and the GUE header together. */
  private static final int GUE_HEADER_BYTES = 12;

  private static final int GRE_HEADER_BYTES = 4;
  private static final int GRE_CHECKSUM_BYTES = 4;

  private final MemorySegment tunnels;
  private final BpfStructBuffer source = new BpfStructBuffer(Layout.Address.SIZE);

  /** The buffer for all fields after the source address. */
  private final BpfStructBuffer tail =
      new BpfStructBuffer(Layout.Tunnel.SIZE - Layout.Tunnel.ADDRESS);

  public TunnelRecords(MemorySegment tunnels) {
    this.tunnels = tunnels;
  }

  private static long offsetOf(int real) {
    return (long) real * Layout.Tunnel.SIZE;
  }

  /**
   * Writes a server's tunnel, except for the source address. That depends on the route to the
   * server, and is written by {@link #source}.
   */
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
    tail.clear();
    tail.put(0, bytes);
    tail.putShort(offsetInTail(Layout.Tunnel.PORT), EndpointHashTable.swapPortBytes(tunnel.port()));
    tail.putByte(offsetInTail(Layout.Tunnel.KIND), kind);
    tail.putByte(offsetInTail(Layout.Tunnel.FLAGS), flags);
    tail.putByte(offsetInTail(Layout.Tunnel.IPV6), bytes.length == 16 ? 1 : 0);
    tail.copyTo(tunnels, offsetOf(real) + Layout.Tunnel.ADDRESS);
  }

  private static int offsetInTail(int field) {
    return field - Layout.Tunnel.ADDRESS;
  }

  /** Reads a server's tunnel from an adopted plane. */
  public Tunnel read(int real) {
    long offset = offsetOf(real);
    Tunnel.Type type =
        switch (tunnels.get(JAVA_BYTE, offset + Layout.Tunnel.KIND)) {
          case Layout.TUNNEL_GUE -> Tunnel.Type.GUE;
          case Layout.TUNNEL_GRE -> Tunnel.Type.GRE;
          default -> Tunnel.Type.IPIP;
        };
    Tunnel.Checksum checksum =
        switch (tunnels.get(JAVA_BYTE, offset + Layout.Tunnel.FLAGS)) {
          case Layout.TUNNEL_CHECKSUM -> Tunnel.Checksum.CSUM;
          case Layout.TUNNEL_REMOTE_CHECKSUM -> Tunnel.Checksum.REMCSUM;
          default -> Tunnel.Checksum.NONE;
        };
    int port =
        EndpointHashTable.swapPortBytes(
            tunnels.get(JAVA_SHORT, offset + Layout.Tunnel.PORT) & 0xffff);
    return new Tunnel(type, port, checksum);
  }

  /**
   * Writes the source address of the outer header: this host's address on the route to the server.
   */
  public void source(int real, InetAddress address) {
    source.clear();
    source.put(0, address.getAddress());
    source.copyTo(tunnels, offsetOf(real) + Layout.Tunnel.SOURCE);
  }

  /**
   * Returns the maximum number of bytes that a tunnel adds in front of a packet
   * (docs/development/ipvs.md#tunnels).
   */
  public static int overhead(InetAddress address, Tunnel tunnel) {
    int outer = address.getAddress().length == 4 ? IPV4_HEADER_BYTES : IPV6_HEADER_BYTES;
    return outer
        + switch (tunnel.type()) {
          case IPIP -> 0;
          case GUE -> GUE_HEADER_BYTES;
          case GRE ->
              GRE_HEADER_BYTES
                  + (tunnel.checksum() == Tunnel.Checksum.NONE ? 0 : GRE_CHECKSUM_BYTES);
        };
  }
}
