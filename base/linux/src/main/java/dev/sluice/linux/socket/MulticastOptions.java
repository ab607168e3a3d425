package dev.sluice.linux.socket;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;

/**
 * Sets the multicast options of an IPv4 or IPv6 socket: group membership, outgoing interface, TTL
 * and loopback. {@link RawIpSocket} and {@link UdpSocket} share this code.
 *
 * @param what a description of the socket for error messages
 */
record MulticastOptions(int fd, boolean v4, String what) {
  private static final int IP_MULTICAST_IF = 32;
  private static final int IP_MULTICAST_TTL = 33;
  private static final int IP_MULTICAST_LOOP = 34;
  private static final int IP_ADD_MEMBERSHIP = 35;
  private static final int IP_DROP_MEMBERSHIP = 36;
  private static final int IP_MULTICAST_ALL = 49;
  private static final int IPV6_MULTICAST_IF = 17;
  private static final int IPV6_MULTICAST_HOPS = 18;
  private static final int IPV6_MULTICAST_LOOP = 19;
  private static final int IPV6_ADD_MEMBERSHIP = 20;
  private static final int IPV6_DROP_MEMBERSHIP = 21;
  private static final int IPV6_MULTICAST_ALL = 29;

  private static final long MREQN_IFINDEX =
      RawIpSocket.MREQN.byteOffset(groupElement("imr_ifindex"));
  private static final long MREQ6_INTERFACE =
      RawIpSocket.MREQ6.byteOffset(groupElement("ipv6mr_interface"));

  void membership(boolean join, InetAddress group, int ifindex) {
    MemorySegment value = ThreadBuffers.current().option;
    int result;
    if (v4) {
      value.set(RawIpSocket.NET_INT, 0, Addresses.bits((Inet4Address) group));
      value.set(RawIpSocket.NET_INT, 4, 0);
      value.set(JAVA_INT, MREQN_IFINDEX, ifindex);
      int option = join ? IP_ADD_MEMBERSHIP : IP_DROP_MEMBERSHIP;
      result =
          SocketSyscalls.option(fd, RawIpSocket.SOL_IP, option, (int) RawIpSocket.MREQN.byteSize());
    } else {
      MemorySegment.copy(group.getAddress(), 0, value, JAVA_BYTE, 0, 16);
      value.set(JAVA_INT, MREQ6_INTERFACE, ifindex);
      int option = join ? IPV6_ADD_MEMBERSHIP : IPV6_DROP_MEMBERSHIP;
      result =
          SocketSyscalls.option(
              fd, RawIpSocket.SOL_IPV6, option, (int) RawIpSocket.MREQ6.byteSize());
    }
    SocketSyscalls.check(
        result,
        "setsockopt",
        (join ? "join " : "leave ") + Addresses.text(group) + " on interface number " + ifindex);
  }

  void device(int ifindex) {
    if (!v4) {
      set(RawIpSocket.SOL_IPV6, IPV6_MULTICAST_IF, ifindex, "IPV6_MULTICAST_IF");
      return;
    }
    MemorySegment value = ThreadBuffers.current().option;
    value.set(RawIpSocket.NET_INT, 0, 0);
    value.set(RawIpSocket.NET_INT, 4, 0);
    value.set(JAVA_INT, MREQN_IFINDEX, ifindex);
    SocketSyscalls.check(
        SocketSyscalls.option(
            fd, RawIpSocket.SOL_IP, IP_MULTICAST_IF, (int) RawIpSocket.MREQN.byteSize()),
        "setsockopt",
        "send multicast by interface number " + ifindex);
  }

  void loop(boolean on) {
    set(IP_MULTICAST_LOOP, "IP_MULTICAST_LOOP", IPV6_MULTICAST_LOOP, "IPV6_MULTICAST_LOOP", on);
  }

  void all(boolean on) {
    if (v4) {
      set(RawIpSocket.SOL_IP, IP_MULTICAST_ALL, on ? 1 : 0, "IP_MULTICAST_ALL");
    } else {
      // Kernels before Linux 4.20 reject this option, and always behave as if it were on.
      int _ = SocketSyscalls.intOption(fd, RawIpSocket.SOL_IPV6, IPV6_MULTICAST_ALL, on ? 1 : 0);
    }
  }

  void ttl(int ttl) {
    if (v4) {
      set(RawIpSocket.SOL_IP, IP_MULTICAST_TTL, ttl, "IP_MULTICAST_TTL");
    } else {
      set(RawIpSocket.SOL_IPV6, IPV6_MULTICAST_HOPS, ttl, "IPV6_MULTICAST_HOPS");
    }
  }

  private void set(int option4, String name4, int option6, String name6, boolean on) {
    int value = on ? 1 : 0;
    if (v4) {
      set(RawIpSocket.SOL_IP, option4, value, name4);
    } else {
      set(RawIpSocket.SOL_IPV6, option6, value, name6);
    }
  }

  private void set(int level, int option, int value, String name) {
    SocketSyscalls.set(fd, level, option, value, "set " + name + " of a " + what + " to " + value);
  }
}
