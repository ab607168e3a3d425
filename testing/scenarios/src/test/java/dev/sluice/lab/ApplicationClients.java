package dev.sluice.lab;

import static dev.sluice.lab.ApplicationServers.VIP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Real clients of {@link ApplicationServers}: a steady flow of requests, and lasting sessions. */
final class ApplicationClients implements AutoCloseable {
  /** FTP is persistent, so each of its clients has an address of its own in this network. */
  static final String FTP_CLIENTS = "198.18.0.0/16";

  private static final int INTERVAL_MILLIS = 500;
  private static final Pattern SERVER = Pattern.compile("(?m)^\"?((?:db|dns|log|ftp)\\d)\\b");
  private static final String INSERT =
      "INSERT INTO t DEFAULT VALUES RETURNING current_setting('cluster_name')";
  private static final String SELECT = "SELECT current_setting('cluster_name'), count(*) FROM t";

  /**
   * curl would hide a broken session by logging in again. The timeout is for downloads, which the
   * director cannot reset, as the page says. The control connection is open by then, and has none.
   */
  private static final String FTP_SESSION =
      """
      import ftplib, sys, time
      ftp = ftplib.FTP(sys.argv[1], 'anonymous', source_address=(sys.argv[2], 0))
      ftp.timeout = 30
      while True:
          ftp.retrlines('RETR name')
          time.sleep(0.25)
      """;

  /** A service of the page, the server that the events hit, and the one that is left. */
  enum Service {
    WRITE("db1", "db2"),
    READ("db3", "db2"),
    DNS("dns1", "dns2"),
    DNS_TCP("dns1", "dns2"),
    SYSLOG("log1", "log2"),
    FTP("ftp1", "ftp2");

    final String victim;
    final String survivor;

    Service(String victim, String survivor) {
      this.victim = victim;
      this.survivor = survivor;
    }
  }

  /** One run of a client program. Times are those of {@link System#nanoTime}. */
  record Request(Service service, int number, long begin, CompletableFuture<Outcome> outcome) {}

  record Outcome(long end, String output) {}

  /** A client that keeps its connection or socket, and uses it four times a second. */
  record Session(Service service, LabProcess process, Supplier<String> output) {
    /** The server of each answer so far. */
    List<String> answers() {
      return servers(output.get());
    }
  }

  private final LabHost host;
  private final ApplicationServers servers;
  private final AtomicInteger numbers = new AtomicInteger();
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
  private final ExecutorService runs = Executors.newCachedThreadPool();

  ApplicationClients(LabHost host, ApplicationServers servers) {
    Requirements.tool("dig", "bind9-dnsutils");
    Requirements.tool("logger", "bsdutils");
    Requirements.tool("curl", "curl");
    Requirements.tool("python3", "python3");
    this.host = host;
    this.servers = servers;
    host.ip("route", "add", "local", FTP_CLIENTS, "dev", "lo");
  }

  /** Starts the requests. One that hangs does not delay the next. */
  void start() {
    var _ =
        clock.scheduleWithFixedDelay(
            () -> List.of(Service.values()).forEach(this::request),
            0,
            INTERVAL_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  List<Request> requests(Service service) {
    return requests.stream().filter(request -> request.service() == service).toList();
  }

  /** The server that has served a request; empty: none, or not yet. */
  String server(Request request) {
    String output =
        request.service() == Service.SYSLOG
            ? stored(request.number())
            : request.outcome().getNow(new Outcome(0, "")).output();
    return servers(output).stream().findFirst().orElse("");
  }

  /** Returns psql's error messages for a login at the writer's port of the VIP. */
  String logInWithoutPassword(String user) {
    return host.run(servers.psql(), "-Xwl", "-h", VIP, "-U", user).err();
  }

  Session open(Service service) throws IOException {
    int number = numbers.incrementAndGet();
    List<String> command =
        switch (service) {
          case WRITE -> psql(5432, "-f", watch(INSERT));
          case READ -> psql(5433, "-f", watch(SELECT));
          case FTP -> List.of("/usr/bin/python3", "-uc", FTP_SESSION, VIP, ftpClient(number));
          case SYSLOG ->
              List.of(
                  "sh",
                  "-c",
                  "while echo %d; do sleep 0.25; done | logger -dn %s".formatted(number, VIP));
          case DNS, DNS_TCP -> throw new IllegalArgumentException("DNS has no sessions");
        };
    LabProcess process = host.start(service + "-session", command);
    return new Session(
        service, process, service == Service.SYSLOG ? () -> stored(number) : process::log);
  }

  /** Starts no more requests, and waits for those under way. */
  @Override
  public void close() {
    clock.close();
    runs.close();
  }

  private void request(Service service) {
    int number = numbers.incrementAndGet();
    List<String> command =
        switch (service) {
          case WRITE -> psql(5432, "-c", INSERT);
          case READ -> psql(5433, "-c", SELECT);
          // The links alone lose one query in 25.
          case DNS -> dig("+tries=6", "+timeout=1");
          case DNS_TCP -> dig("+tcp", "+tries=1", "+timeout=30");
          case SYSLOG -> List.of("logger", "-dn", VIP, String.valueOf(number));
          case FTP ->
              List.of(
                  "curl",
                  "-qsSm40",
                  "--noproxy",
                  "*",
                  "--interface",
                  ftpClient(number),
                  "ftp://" + VIP + "/name");
        };
    long begin = System.nanoTime();
    requests.add(
        new Request(
            service, number, begin, CompletableFuture.supplyAsync(() -> run(command), runs)));
  }

  private Outcome run(List<String> command) {
    ExternalCommand.Result result = host.run(command, Lab.AWAIT_TIMEOUT);
    String output = result.out() + result.err();
    // A program that fails after it has printed the answer was not served.
    return new Outcome(
        System.nanoTime(), result.status() == 0 ? output : "failed: " + output.replace('\n', ' '));
  }

  private List<String> psql(int port, String... more) {
    String uri =
        "postgres://postgres:%s@%s:%d/postgres?connect_timeout=30"
            .formatted(ApplicationServers.PASSWORD, VIP, port);
    List<String> command = new ArrayList<>(List.of(servers.psql(), "-XAtq", "-d", uri));
    command.addAll(List.of(more));
    return command;
  }

  private String watch(String statement) throws IOException {
    Path file = Files.createTempFile(host.lab().folder("sessions"), "watch", ".sql");
    return Files.writeString(file, statement + " \\watch 0.25\n").toString();
  }

  private static List<String> dig(String... options) {
    List<String> command =
        new ArrayList<>(List.of("dig", "-r", "@" + VIP, "example.com", "TXT", "+short"));
    command.addAll(List.of(options));
    return command;
  }

  private static String ftpClient(int number) {
    return "198.18.%d.%d".formatted(number / 256, number % 256);
  }

  private String stored(int number) {
    return String.join(
        "\n", servers.messages().stream().filter(line -> line.endsWith(" " + number)).toList());
  }

  private static List<String> servers(String output) {
    return SERVER.matcher(output).results().map(found -> found.group(1)).toList();
  }
}
