package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/** The kinds of checks, in the order of the reference. */
public enum CheckKind {
  TCP("TCP_CHECK", Reach.TCP, "Checks that a TCP connection can be opened."),
  HTTP("HTTP_GET", Reach.TCP, "Checks that every URL returns the expected response."),
  SSL("SSL_GET", Reach.TCP, "Checks that every URL returns the expected response over TLS."),
  MISC("MISC_CHECK", Reach.COMMAND, "Checks that a command exits with status 0."),
  SMTP("SMTP_CHECK", Reach.TCP, "Checks that a mail server sends its greeting."),
  DNS("DNS_CHECK", Reach.DATAGRAM, "Checks that a name server responds."),
  UDP(
      "UDP_CHECK",
      Reach.DATAGRAM,
      "Checks that the server answers ARP and returns no ICMP error, or sends the expected reply."),
  PING("PING_CHECK", Reach.DATAGRAM, "Checks that the server answers a ping."),
  FILE("FILE_CHECK", Reach.TRACKER, "Adjusts the weight by a number in a file."),
  BFD("BFD_CHECK", Reach.TRACKER, "Checks that a BFD session is up."),
  MYSQL(Checker.Application.MYSQL, "Checks that MySQL or MariaDB responds to a login."),
  POSTGRESQL(Checker.Application.POSTGRESQL, "Checks that PostgreSQL accepts connections."),
  REDIS(Checker.Application.REDIS, "Checks that Redis answers PING."),
  LDAP(Checker.Application.LDAP, "Checks that an LDAP server accepts an anonymous bind."),
  MEMCACHED(Checker.Application.MEMCACHED, "Checks that memcached reports its version."),
  SSH(Checker.Application.SSH, "Checks that an SSH-2 server sends its banner."),
  GRPC(Checker.Application.GRPC, "Checks that the gRPC health service reports SERVING."),
  AGENT(
      "AGENT_CHECK",
      Reach.AGENT,
      "Asks an agent for the server's weight, in HAProxy's protocol. It requires connect_port, and does not check the server's health.",
      "sluice",
      null);

  /** How a check learns the state of its server. This decides which shared keywords it has. */
  enum Reach {
    TCP,
    DATAGRAM,
    COMMAND,
    /** It asks a program beside the server, and reaches no verdict. */
    AGENT,
    /** It makes no tries, and follows another block. */
    TRACKER
  }

  public final String keyword;
  final Reach reach;
  final String meaning;

  /** As {@link Keyword#since()}. */
  final String since;

  /** The application that it greets; null: none. */
  final Checker.@Nullable Application application;

  /** A check of keepalived's. */
  CheckKind(String keyword, Reach reach, String meaning) {
    this(keyword, reach, meaning, "", null);
  }

  CheckKind(Checker.Application application, String meaning) {
    this(application.keyword(), Reach.TCP, meaning, "sluice", application);
  }

  CheckKind(
      String keyword,
      Reach reach,
      String meaning,
      String since,
      Checker.@Nullable Application application) {
    this.keyword = keyword;
    this.reach = reach;
    this.meaning = meaning;
    this.since = since;
    this.application = application;
  }

  /** Whether it sends packets to the server. */
  boolean connects() {
    return reach == Reach.TCP || reach == Reach.DATAGRAM || reach == Reach.AGENT;
  }

  /** Whether it decides if the server is up. */
  public boolean checksHealth() {
    return reach != Reach.AGENT;
  }
}
