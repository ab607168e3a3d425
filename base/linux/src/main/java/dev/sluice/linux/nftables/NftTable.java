package dev.sluice.linux.nftables;

import java.time.Duration;
import java.util.List;

/**
 * A declarative description of an nftables table of the family inet: named sets, and base chains of
 * type filter with the policy accept. {@link NftablesClient#replace} installs it.
 */
public record NftTable(String name, List<KeySet> sets, List<Chain> chains) {
  public NftTable {
    sets = List.copyOf(sets);
    chains = List.copyOf(chains);
  }

  /**
   * The type of a set's keys, with the key length in bytes and the number that nft(8) uses for the
   * type.
   */
  public enum KeyType {
    IPV4_ADDRESS(4, 7),
    IPV6_ADDRESS(16, 8),
    /** An interface name, padded with NUL to 16 bytes. */
    INTERFACE_NAME(16, 41),
    /** An address and a port, which is padded to 4 bytes. nft(8) gives each type 6 bits. */
    IPV4_ENDPOINT(8, 7 << 6 | 13),
    IPV6_ENDPOINT(20, 8 << 6 | 13),
    /** A firewall mark, in the host's byte order. */
    MARK(4, 19);

    final int bytes;
    final int number;

    KeyType(int bytes, int number) {
      this.bytes = bytes;
      this.number = number;
    }
  }

  /**
   * A named set.
   *
   * @param lifetime the time after which the kernel removes the keys, or zero if it never does
   */
  public record KeySet(String name, KeyType type, List<byte[]> keys, Duration lifetime) {
    public KeySet {
      keys = List.copyOf(keys);
    }

    /** Creates a set whose keys stay. */
    public KeySet(String name, KeyType type, List<byte[]> keys) {
      this(name, type, keys, Duration.ZERO);
    }
  }

  /** The hook of a chain. */
  public enum Hook {
    INPUT(1),
    FORWARD(2),
    OUTPUT(3);

    final int number;

    Hook(int number) {
      this.number = number;
    }
  }

  /**
   * A base chain, which filters the packets at one hook.
   *
   * @param priority the order among the chains of a hook; lower values run first, and ordinary
   *     firewall rules use 0
   */
  public record Chain(String name, Hook hook, int priority, List<Rule> rules) {
    public Chain {
      rules = List.copyOf(rules);
    }
  }

  /**
   * A rule. Its expressions are evaluated in order, and the first one that does not match ends the
   * rule.
   */
  public record Rule(List<Expression> expressions) {
    public Rule {
      expressions = List.copyOf(expressions);
    }

    /** A rule of these expressions. */
    public static Rule of(Expression... expressions) {
      return new Rule(List.of(expressions));
    }
  }

  /**
   * One step of a rule. An expression loads a value into the single register, tests the loaded
   * value, or acts on the packet.
   */
  public sealed interface Expression {
    /** Loads the packet's address family as one byte: 2 for IPv4, or 10 for IPv6. */
    record Family() implements Expression {}

    /** Loads the number of the transport protocol as one byte. */
    record TransportProtocol() implements Expression {}

    /** Loads the name of the incoming interface as 16 bytes. */
    record InInterface() implements Expression {}

    /** Loads the name of the outgoing interface as 16 bytes. */
    record OutInterface() implements Expression {}

    /** Loads a range of bytes from the IP header. */
    record NetworkHeader(int offset, int length) implements Expression {}

    /** Loads a range of bytes from the transport header, such as the TCP or UDP header. */
    record TransportHeader(int offset, int length) implements Expression {}

    /** Loads an address from the IP header, followed by a port from the transport header. */
    record Endpoint(NetworkHeader address, int portOffset) implements Expression {}

    /** Loads the firewall mark. */
    record Mark() implements Expression {}

    /** Clears the bits of the single loaded byte that the mask lacks. */
    record And(int mask) implements Expression {}

    /** Matches if the single byte that was loaded equals the value. */
    record EqualTo(int value) implements Expression {}

    /**
     * Matches if the single byte that was loaded is between {@code min} and {@code max}, inclusive.
     */
    record Between(int min, int max) implements Expression {}

    /** Matches if the loaded value is a key of the named set in this table. */
    record In(String set) implements Expression {}

    /** Counts the packets and bytes that reach this point of the rule. */
    record Counter() implements Expression {}

    /**
     * Rejects the packet as a closed port would: with a TCP reset if {@code reset} is true, and
     * otherwise with ICMP "port unreachable".
     */
    record Reject(boolean reset) implements Expression {}

    /** Drops or accepts the packet, which ends the rule and the chain. */
    enum Verdict implements Expression {
      DROP,
      ACCEPT
    }
  }
}
