package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * The kinds of health checks that a configuration can contain, each with its keyword and its
 * description. The constants are in the order of the reference manual.
 */
public enum CheckKind {
  TCP("TCP_CHECK", Mechanism.TCP, "Checks that a TCP connection can be opened."),
  HTTP("HTTP_GET", Mechanism.TCP, "Checks that every URL returns the expected response."),
  SSL("SSL_GET", Mechanism.TCP, "Checks that every URL returns the expected response over TLS."),
  MISC("MISC_CHECK", Mechanism.COMMAND, "Checks that a command exits with status 0."),
  SMTP("SMTP_CHECK", Mechanism.TCP, "Checks that a mail server sends its greeting."),
  DNS("DNS_CHECK", Mechanism.DATAGRAM, "Checks that a name server responds."),
  UDP(
      "UDP_CHECK",
      Mechanism.DATAGRAM,
      "Checks that the server answers ARP and returns no ICMP error, or sends the expected reply."),
  PING("PING_CHECK", Mechanism.DATAGRAM, "Checks that the server answers a ping."),
  FILE("FILE_CHECK", Mechanism.TRACKER, "Adjusts the weight by a number in a file."),
  BFD("BFD_CHECK", Mechanism.TRACKER, "Checks that a BFD session is up."),
  MYSQL(Checker.Application.MYSQL, "Checks that MySQL or MariaDB responds to a login."),
  POSTGRESQL(Checker.Application.POSTGRESQL, "Checks that PostgreSQL accepts connections."),
  REDIS(Checker.Application.REDIS, "Checks that Redis answers PING."),
  LDAP(Checker.Application.LDAP, "Checks that an LDAP server accepts an anonymous bind."),
  MEMCACHED(Checker.Application.MEMCACHED, "Checks that memcached reports its version."),
  SSH(Checker.Application.SSH, "Checks that an SSH-2 server sends its banner."),
  GRPC(Checker.Application.GRPC, "Checks that the gRPC health service reports SERVING."),
  AGENT(
      "AGENT_CHECK",
      Mechanism.AGENT,
      "Asks an agent for the server's weight, in HAProxy's protocol. It requires connect_port, and does not check the server's health.",
      "sluice",
      null);

  /** How a check learns the state of its server. This decides which shared keywords it has. */
  enum Mechanism {
    TCP,
    DATAGRAM,
    COMMAND,
    /** The check queries an agent on the server, and does not decide whether the server is up. */
    AGENT,
    /** The check sends no probes, but follows a {@code track_file} or a {@code bfd_instance}. */
    TRACKER
  }

  public final String keyword;
  final Mechanism mechanism;
  final String meaning;

  /**
   * The keepalived version that introduced the check, "sluice" for an extension, or empty. See
   * {@link Keyword#since()}.
   */
  final String since;

  /** The application whose protocol the check speaks, or null for the other kinds. */
  final Checker.@Nullable Application application;

  /** Defines a check that keepalived has too. */
  CheckKind(String keyword, Mechanism mechanism, String meaning) {
    this(keyword, mechanism, meaning, "", null);
  }

  CheckKind(Checker.Application application, String meaning) {
    this(application.keyword(), Mechanism.TCP, meaning, "sluice", application);
  }

  CheckKind(
      String keyword,
      Mechanism mechanism,
      String meaning,
      String since,
      Checker.@Nullable Application application) {
    this.keyword = keyword;
    this.mechanism = mechanism;
    this.meaning = meaning;
    this.since = since;
    this.application = application;
  }

  /** Returns whether the check sends packets to the server. */
  boolean sendsPackets() {
    return mechanism == Mechanism.TCP
        || mechanism == Mechanism.DATAGRAM
        || mechanism == Mechanism.AGENT;
  }

  /** Returns whether the check decides if the server is up. Only an agent check does not. */
  public boolean checksHealth() {
    return mechanism != Mechanism.AGENT;
  }
}
