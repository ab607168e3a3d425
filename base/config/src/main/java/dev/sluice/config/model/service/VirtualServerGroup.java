package dev.sluice.config.model.service;

import dev.sluice.config.model.forwarding.Protocol;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;

/**
 * A {@code virtual_server_group} block: a named list of address ranges and firewall marks. A {@code
 * virtual_server group NAME} block defines one service for each of them.
 */
public record VirtualServerGroup(String name, List<Entry> entries) {
  public VirtualServerGroup {
    entries = List.copyOf(entries);
  }

  /** The maximum number of services in a group. */
  public static final int MAX_SERVICES = 16_384;

  /** Returns the number of services that the entries expand to. */
  public BigInteger size() {
    BigInteger sum = BigInteger.ZERO;
    for (Entry entry : entries) {
      sum =
          sum.add(
              switch (entry) {
                case Entry.Range(var first, var last, var _) ->
                    number(last).subtract(number(first)).add(BigInteger.ONE);
                case Entry.Mark _ -> BigInteger.ONE;
              });
    }
    return sum;
  }

  /** Returns whether a range contains this address, or a firewall mark could select it. */
  public boolean mayContain(InetAddress address) {
    return entries.stream()
        .anyMatch(entry ->
            !(entry instanceof Entry.Range(var first, var last, var _))
                || (first.getClass() == address.getClass()
                    && number(first).compareTo(number(address)) <= 0
                    && number(address).compareTo(number(last)) <= 0));
  }

  /**
   * Expands the entries to service keys, in order and up to {@link #MAX_SERVICES}.
   *
   * @param protocol the protocol for entries with addresses
   * @param ipVersion the IP version (4 or 6) for marks that specify none
   */
  public List<VirtualServer.Key> keys(Protocol protocol, int ipVersion) {
    List<VirtualServer.Key> keys = new ArrayList<>();
    for (Entry entry : entries) {
      switch (entry) {
        case Entry.Range(var first, var last, var port) -> {
          BigInteger end = number(last);
          int bytes = first.getAddress().length;
          for (BigInteger i = number(first);
              i.compareTo(end) <= 0 && keys.size() < MAX_SERVICES;
              i = i.add(BigInteger.ONE)) {
            keys.add(new VirtualServer.Key(address(i, bytes), port, protocol));
          }
        }
        case Entry.Mark(var mark, var version) -> {
          if (mark != 0) {
            keys.add(VirtualServer.Key.ofMark(mark, version == 0 ? ipVersion : version));
          }
        }
      }
    }
    return keys.stream().distinct().toList();
  }

  private static BigInteger number(InetAddress address) {
    return new BigInteger(1, address.getAddress());
  }

  private static InetAddress address(BigInteger number, int bytes) {
    byte[] raw = number.toByteArray();
    byte[] address = new byte[bytes];
    int length = Math.min(raw.length, bytes);
    System.arraycopy(raw, raw.length - length, address, bytes - length, length);
    try {
      return InetAddress.getByAddress(address);
    } catch (UnknownHostException e) {
      throw new AssertionError("4 or 16 bytes are an address", e);
    }
  }

  /** One line of the group. */
  public sealed interface Entry {
    /**
     * An inclusive range of addresses with a port.
     *
     * @param last the last address, which equals the first for a single address
     * @param port the port, or 0 for all ports
     */
    record Range(InetAddress first, InetAddress last, int port) implements Entry {}

    /**
     * A firewall mark.
     *
     * @param ipVersion 4 or 6, or 0 to use the IP version of the real servers
     */
    record Mark(long mark, int ipVersion) implements Entry {}
  }
}
