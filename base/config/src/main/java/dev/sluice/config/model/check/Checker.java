package dev.sluice.config.model.check;

import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.script.Script;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A health check, all inherited values resolved. */
public sealed interface Checker {
  /** The interval of the check, its retries and what follows a failure. */
  Pace pace();

  /** The keyword of its block. */
  default String keyword() {
    return switch (this) {
      case Tcp _ -> "TCP_CHECK";
      case Http http -> http.tls() == null ? "HTTP_GET" : "SSL_GET";
      case Greeting greeting -> greeting.application().keyword();
      case Smtp _ -> "SMTP_CHECK";
      case Dns _ -> "DNS_CHECK";
      case Udp _ -> "UDP_CHECK";
      case Ping _ -> "PING_CHECK";
      case FileValue _ -> "FILE_CHECK";
      case Misc _ -> "MISC_CHECK";
      case Agent _ -> "AGENT_CHECK";
    };
  }

  /** How long a try waits for a connection, an answer or a script; zero for a file. */
  default Duration timeout() {
    return switch (this) {
      case Tcp c -> c.connection.timeout;
      case Http c -> c.connection.timeout;
      case Greeting c -> c.connection.timeout;
      case Smtp c -> c.hosts.getFirst().timeout;
      case Dns c -> c.connection.timeout;
      case Udp c -> c.connection.timeout;
      case Ping c -> c.connection.timeout;
      case Agent c -> c.connection.timeout;
      case Misc c -> c.timeout;
      case FileValue _ -> Duration.ZERO;
    };
  }

  /** The same check with other connections. */
  default Checker withConnections(UnaryOperator<Connection> change) {
    return switch (this) {
      case Tcp c ->
          new Tcp(change.apply(c.connection()), c.halfOpen(), c.pace(), c.anyAnswer(), c.virtual());
      case Http c ->
          new Http(
              change.apply(c.connection()),
              c.pace(),
              c.tls(),
              c.virtualHost(),
              c.version(),
              c.fastRecovery(),
              c.urls(),
              c.weightHeader());
      case Greeting c ->
          new Greeting(
              c.application(),
              change.apply(c.connection()),
              c.tls(),
              c.serverName(),
              c.user(),
              c.password(),
              c.name(),
              c.pace());
      case Smtp c -> new Smtp(c.hosts().stream().map(change).toList(), c.heloName(), c.pace());
      case Dns c -> new Dns(change.apply(c.connection()), c.type(), c.name(), c.pace());
      case Udp c ->
          new Udp(
              change.apply(c.connection()),
              c.payload(),
              c.requireReply(),
              c.reply(),
              c.minReplyLength(),
              c.maxReplyLength(),
              c.advisory(),
              c.pace());
      case Ping c -> new Ping(change.apply(c.connection()), c.pace());
      case Agent c -> new Agent(change.apply(c.connection()), c.send(), c.pace());
      case FileValue _, Misc _ -> this;
    };
  }

  /** Whether its results move the server's weight. */
  default boolean movesWeight() {
    return this instanceof FileValue
        || (this instanceof Misc misc && misc.dynamic())
        || toleratesClosedPort();
  }

  /** Whether it only brings a {@link WeightReport}, and says nothing about the server's health. */
  default boolean isAgent() {
    return this instanceof Agent;
  }

  /** Whom it asks for a {@link WeightReport}, in words; null: nobody. */
  default @Nullable String reporter() {
    if (this instanceof Agent agent) {
      return keyword() + " " + Addresses.endpoint(agent.connection.address, agent.connection.port);
    }
    return this instanceof Http http && http.weightHeader != null
        ? "the header " + http.weightHeader
        : null;
  }

  /** Whether it accepts {@link Url#CLOSED_PORT}. */
  default boolean toleratesClosedPort() {
    return this instanceof Http http
        && !http.urls.isEmpty()
        && http.urls.getFirst().statusCodes.get(Url.CLOSED_PORT);
  }

  /** Whether it has {@code advisory}. */
  default boolean isAdvisory() {
    return this instanceof Udp udp && udp.advisory != Advisory.OFF;
  }

  /** Where all its tries open a TCP connection to; null: there is no such place. */
  default @Nullable Connection tcpTarget() {
    return switch (this) {
      case Tcp tcp -> tcp.connection;
      case Http http -> http.connection;
      case Greeting greeting -> greeting.connection;
      case Agent agent -> agent.connection;
      case Smtp smtp -> smtp.hosts.size() == 1 ? smtp.hosts.getFirst() : null;
      case Dns _, Udp _, Ping _, FileValue _, Misc _ -> null;
    };
  }

  /**
   * When a check runs and how many failures count.
   *
   * @param delayLoop between two rounds
   * @param retry further tries after the first failure before the checker is down
   * @param warmup the first round starts at a random moment within it
   * @param alpha down until the first success
   * @param logAllFailures log each failed try, not only the one that takes the server down
   * @param rhythm null: keepalived's, one success brings the server back
   */
  record Pace(
      Duration delayLoop,
      int retry,
      Duration delayBeforeRetry,
      Duration warmup,
      boolean alpha,
      boolean logAllFailures,
      @Nullable Rhythm rhythm) {
    /** Only the decisive failure is logged. */
    public Pace(
        Duration delayLoop, int retry, Duration delayBeforeRetry, Duration warmup, boolean alpha) {
      this(delayLoop, retry, delayBeforeRetry, warmup, alpha, false, null);
    }
  }

  /**
   * How a checker that is down comes back.
   *
   * @param rise successes in a row that it takes
   * @param whileRising between two of them; null: delay_loop
   * @param whileDown between two tries of a server that stays down; null: delay_loop
   */
  record Rhythm(
      int rise,
      @SetBy("delay_rising") @Nullable Duration whileRising,
      @SetBy("delay_down") @Nullable Duration whileDown) {}

  /**
   * Where a check connects to.
   *
   * @param bindAddress null: the kernel's choice
   * @param bindInterface null: the kernel's choice
   * @param fwmark 0: none
   * @param through the virtual address that the packets carry to that host; null: its own
   * @param tells what that port expects in front of its clients' data
   */
  record Connection(
      @SetBy("connect_ip") InetAddress address,
      @SetBy("connect_port") int port,
      @SetBy("bindto") @Nullable InetAddress bindAddress,
      int bindPort,
      @SetBy("bind_if") @Nullable String bindInterface,
      int fwmark,
      @SetBy("connect_timeout") Duration timeout,
      @SetBy("through_vip") @Nullable InetAddress through,
      @SetBy("proxy_protocol") FullNat.ClientAddress tells) {
    /** What asks the first server will ask the second one; what asks elsewhere still does. */
    public Connection moved(InetAddress from, int fromPort, InetAddress to, int toPort) {
      return new Connection(
          address.equals(from) ? to : address,
          port == fromPort ? toPort : port,
          bindAddress,
          bindPort,
          bindInterface,
          fwmark,
          timeout,
          through,
          tells);
    }

    /** To the host's own address. */
    public Connection(
        InetAddress address,
        int port,
        @Nullable InetAddress bindAddress,
        int bindPort,
        @Nullable String bindInterface,
        int fwmark,
        Duration timeout) {
      this(
          address,
          port,
          bindAddress,
          bindPort,
          bindInterface,
          fwmark,
          timeout,
          null,
          FullNat.ClientAddress.HIDDEN);
    }
  }

  /**
   * {@code TCP_CHECK}: a connection can be made.
   *
   * @param halfOpen a reset answers the server's SYN-ACK, so that its program sees nothing
   * @param anyAnswer we close our side without a request, and the program has to send something or
   *     close its side, too
   * @param virtual with one of these two options at a tracked program: the virtual addresses that
   *     the program may listen on instead; else empty
   */
  record Tcp(
      Connection connection,
      boolean halfOpen,
      Pace pace,
      boolean anyAnswer,
      @SetBy("virtual_ipaddress") List<InetAddress> virtual)
      implements Checker {
    public Tcp {
      virtual = List.copyOf(virtual);
    }

    /** One that awaits no answer. */
    public Tcp(Connection connection, boolean halfOpen, Pace pace) {
      this(connection, halfOpen, pace, false, List.of());
    }

    /** One that completes the handshake. */
    public Tcp(Connection connection, Pace pace) {
      this(connection, false, pace);
    }
  }

  /**
   * {@code HTTP_GET} and {@code SSL_GET}: every URL passes.
   *
   * @param tls null: plain TCP
   * @param virtualHost null: the real server's address and port
   * @param weightHeader the header of the answers that has a {@link WeightReport}; null: none
   */
  record Http(
      Connection connection,
      Pace pace,
      @Nullable Tls tls,
      @SetBy("virtualhost") @Nullable String virtualHost,
      @SetBy("http_protocol") HttpVersion version,
      boolean fastRecovery,
      @SetBy("url") List<Url> urls,
      @Nullable String weightHeader)
      implements Checker {
    public Http {
      urls = List.copyOf(urls);
    }

    /** One without {@code weight_header}. */
    public Http(
        Connection connection,
        Pace pace,
        @Nullable Tls tls,
        @Nullable String virtualHost,
        HttpVersion version,
        boolean fastRecovery,
        List<Url> urls) {
      this(connection, pace, tls, virtualHost, version, fastRecovery, urls, null);
    }
  }

  /**
   * How {@code SSL_GET} speaks TLS.
   *
   * @param sni whether a server name is sent
   * @param sniName null: the virtual host
   * @param certificate what we show a server that asks, and whom we trust; null: nothing
   * @param verify whether the server's certificate must be valid
   */
  record Tls(
      @SetBy("enable_sni") boolean sni,
      @Nullable String sniName,
      @SetBy("SSL") @Nullable ClientCertificate certificate,
      boolean verify) {
    /** Any certificate is accepted. */
    public Tls(boolean sni) {
      this(sni, /* sniName= */ null, /* certificate= */ null, /* verify= */ false);
    }
  }

  /** {@code http_protocol}: what the request line says and which headers follow. */
  enum HttpVersion {
    /** HTTP/1.0, no extra header. */
    HTTP_1_0,
    /** HTTP/1.0 with "Connection: close". */
    HTTP_1_0_CLOSE,
    /** HTTP/1.1 with "Connection: close". */
    HTTP_1_1,
    /** HTTP/2, by ALPN inside TLS, with prior knowledge outside. */
    HTTP_2
  }

  /**
   * One {@code url} block.
   *
   * @param digest null: none; else the MD5 of the body, 32 lower-case hex digits
   * @param statusCodes the codes that pass
   * @param virtualHost null: the checker's
   * @param tlsCompliant the server must end TLS properly
   * @param ask null: a plain GET, as keepalived's
   */
  record Url(
      String path,
      @Nullable String digest,
      @SetBy("status_code") BitSet statusCodes,
      @SetBy("virtualhost") @Nullable String virtualHost,
      @Nullable Regex regex,
      boolean tlsCompliant,
      @Nullable Ask ask) {
    /**
     * Among the status codes: a refused connection passes with weight 0, as the host is alive. No
     * file can ask for it.
     */
    public static final int CLOSED_PORT = 0;

    /** A URL without further criteria. */
    public Url(
        String path, @Nullable String digest, BitSet statusCodes, @Nullable String virtualHost) {
      this(
          path,
          digest,
          statusCodes,
          virtualHost,
          /* regex= */ null,
          /* tlsCompliant= */ false,
          /* ask= */ null);
    }

    public Url {
      statusCodes = (BitSet) statusCodes.clone();
    }

    @Override
    public BitSet statusCodes() {
      return (BitSet) statusCodes.clone();
    }
  }

  /**
   * The parts of an HTTP request and its answer that only sluice knows.
   *
   * @param headers lines {@code NAME: VALUE}
   * @param body null: none
   * @param contains what the answer's body must hold; null: anything
   * @param json null: nothing
   * @param redirects how many are followed, on the same real server
   */
  record Ask(
      String method,
      @SetBy("header") List<String> headers,
      @Nullable String body,
      @Nullable String contains,
      @SetBy("json_match") @Nullable JsonMatch json,
      int redirects) {
    public Ask {
      headers = List.copyOf(headers);
    }
  }

  /** A value in the JSON of an answer: {@code $.checks[0].status}. */
  record JsonMatch(String path, String value) {}

  /** A protocol whose servers are greeted. */
  enum Application {
    MYSQL,
    POSTGRESQL,
    REDIS,
    LDAP,
    MEMCACHED,
    SSH,
    GRPC;

    /** The block's keyword: {@code MYSQL_CHECK}. */
    public String keyword() {
      return name() + "_CHECK";
    }
  }

  /**
   * {@code MYSQL_CHECK} and its kin: the server answers as its protocol wants.
   *
   * @param tls over TLS from the first byte
   * @param serverName for SNI and gRPC's authority; null: none
   * @param name what is asked for: a database, a gRPC service; null: nothing in particular
   */
  record Greeting(
      Application application,
      Connection connection,
      boolean tls,
      @Nullable String serverName,
      @Nullable String user,
      @Nullable String password,
      @Nullable String name,
      Pace pace)
      implements Checker {}

  /**
   * {@code SMTP_CHECK}: the server greets, accepts HELO and QUIT.
   *
   * @param hosts where it connects to, one after another; never empty
   */
  record Smtp(@SetBy("host") List<Connection> hosts, String heloName, Pace pace)
      implements Checker {
    public Smtp {
      hosts = List.copyOf(hosts);
    }
  }

  /**
   * {@code DNS_CHECK}: an answer with RCODE 0.
   *
   * @param type the record type's name: {@code SOA}
   * @param name {@code .} for the root
   */
  record Dns(Connection connection, String type, String name, Pace pace) implements Checker {}

  /**
   * {@code UDP_CHECK}: no ICMP error, or a reply that fits.
   *
   * @param payload null: a text of ours, or an empty datagram if the check is advisory
   * @param reply what a required reply begins with; null: anything
   */
  record Udp(
      Connection connection,
      @Nullable Bytes payload,
      boolean requireReply,
      @SetBy("require_reply") @Nullable Bytes reply,
      int minReplyLength,
      int maxReplyLength,
      Advisory advisory,
      Pace pace)
      implements Checker {
    /** One that is not advisory. */
    public Udp(
        Connection connection,
        @Nullable Bytes payload,
        boolean requireReply,
        @Nullable Bytes reply,
        int minReplyLength,
        int maxReplyLength,
        Pace pace) {
      this(
          connection,
          payload,
          requireReply,
          reply,
          minReplyLength,
          maxReplyLength,
          Advisory.OFF,
          pace);
    }
  }

  /** {@code advisory}: failures count only after passes, and never against the last server. */
  enum Advisory {
    OFF,
    ON,
    /** On, for a server that may listen on the virtual address alone: DR and tunnels. */
    DIRECT
  }

  /**
   * {@code AGENT_CHECK}: an agent sends a {@link WeightReport} in HAProxy's words.
   *
   * @param send a line for the agent, without its end; null: none
   */
  record Agent(Connection connection, @Nullable String send, Pace pace) implements Checker {}

  /** {@code PING_CHECK}: an echo reply. The port means nothing. */
  record Ping(Connection connection, Pace pace) implements Checker {}

  /**
   * {@code FILE_CHECK}: a number in a file moves the weight.
   *
   * @param trackFile the name of the {@code track_file}
   * @param file its path
   * @param weight what the number is multiplied with; 0: any number but 0 takes the server down
   */
  record FileValue(
      String trackFile,
      @SetBy("track_file") String file,
      int weight,
      @SetBy("weight") boolean reverse,
      Pace pace)
      implements Checker {}

  /**
   * Bytes, as hexadecimal digits.
   *
   * @param pattern two digits per byte; X where any digit fits
   */
  record Bytes(String pattern) {
    /** The bytes, wildcards as zero. */
    public byte[] bytes() {
      return HexFormat.of().parseHex(pattern.replace('X', '0').replace('x', '0'));
    }

    /** Whether a reply begins so, as far as it goes. */
    public boolean fits(byte[] reply) {
      for (int i = 0; i < Math.min(pattern.length(), 2 * reply.length); i++) {
        char wanted = pattern.charAt(i);
        int nibble = i % 2 == 0 ? reply[i / 2] >> 4 & 15 : reply[i / 2] & 15;
        if (wanted != 'X' && wanted != 'x' && Character.digit(wanted, 16) != nibble) {
          return false;
        }
      }
      return true;
    }
  }

  /**
   * {@code MISC_CHECK}: a command's exit status.
   *
   * @param dynamic statuses 2..255 set the weight to the status minus 2
   */
  record Misc(
      @SetBy("misc_path") Script script,
      @SetBy("misc_timeout") Duration timeout,
      @SetBy("misc_dynamic") boolean dynamic,
      Pace pace)
      implements Checker {}
}
