package dev.sluice.lab;

import dev.sluice.linux.testing.RequiredProgram;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The real servers of docs/how-to/applications.md: PostgreSQL with two streaming replicas, dnsmasq,
 * rsyslog and vsftpd. Each has a machine of its own, and answers with that machine's name.
 */
final class ApplicationServers implements AutoCloseable {
  static final String VIP = "192.0.2.10";
  static final String PASSWORD = "secret";
  static final String CHECK_PASSWORD = "only-for-checks";

  private static final List<String> AS_POSTGRES =
      List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups");

  private final Lab lab;
  private final VirtualSwitch lan;
  private final Path postgres = postgresPrograms();
  private final Path messages;
  private final String databaseAccess;
  private final Map<String, String> preparations;
  private final Map<String, Server> servers = new LinkedHashMap<>();

  /** A machine and its program. */
  static final class Server {
    final LabHost host;
    final String address;
    private final List<String> command;
    private LabProcess process;

    private Server(LabHost host, String address, List<String> command) {
      this.host = host;
      this.address = address;
      this.command = command;
      start();
    }

    void start() {
      process = host.start("server", command);
    }

    /**
     * Sends the signals of the program's systemd unit. Except for PostgreSQL, these go to all its
     * processes: vsftpd's sessions would outlive their parent.
     */
    void beginStop() {
      if (host.name().startsWith("db")) {
        process.signalIfAlive("INT");
        return;
      }
      List<ProcessHandle> children =
          ProcessHandle.of(process.pid()).stream().flatMap(ProcessHandle::descendants).toList();
      process.signalIfAlive("TERM");
      children.forEach(ProcessHandle::destroy);
    }

    void awaitStop() {
      host.lab().await(process + " to end", () -> !process.alive());
    }
  }

  /** Starts all but the databases. */
  ApplicationServers(Lab lab, VirtualSwitch lan, ApplicationRecipes recipes) throws IOException {
    Requirements.tool("dnsmasq", "dnsmasq-base");
    Requirements.tool("rsyslogd", "rsyslog");
    Requirements.tool("vsftpd", "vsftpd");
    Requirements.tool("setpriv", "util-linux");
    Requirements.tool("nft", "nftables");
    this.lab = lab;
    this.lan = lan;
    preparations = recipes.serverCommands();
    databaseAccess = recipes.databaseAccess();
    messages = Files.createFile(lab.folder("syslog").resolve("messages"));
    // PostgreSQL refuses to run as root.
    Files.setPosixFilePermissions(
        lab.folder("syslog").getParent(), PosixFilePermissions.fromString("rwx--x--x"));
    for (int n = 1; n <= 2; n++) {
      add("dns" + n, 40 + n, dnsmasq("dns" + n));
      add("log" + n, 50 + n, rsyslog("log" + n));
      add("ftp" + n, 60 + n, vsftpd("ftp" + n, recipes.vsftpdSettings()));
    }
  }

  Server get(String name) {
    return servers.get(name);
  }

  /** Debian's psql in /usr/bin is a Perl script, which costs more than the query. */
  String psql() {
    return postgres.resolve("psql").toString();
  }

  /** What both syslog servers have stored, in order: the server's name, a space, the message. */
  List<String> messages() {
    try {
      return Files.readAllLines(messages);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** How many syslog messages the lossy links have dropped. */
  long droppedMessages() {
    return Stream.of("log1", "log2")
        .map(name -> get(name).host.exec("nft", "list", "counter", "inet", "loss", "messages"))
        .mapToLong(text -> Long.parseLong(text.replaceFirst("(?s).*packets (\\d+).*", "$1")))
        .sum();
  }

  /** Drops 2 % of the IP packets that a machine receives. */
  static LabHost lossy(LabHost host) {
    host.exec(
        "nft",
        """
        add table inet loss
        add counter inet loss messages
        add chain inet loss lose
        add rule inet loss lose udp dport 514 udp length > 8 counter name messages
        add rule inet loss lose drop
        add chain inet loss in { type filter hook input priority 0; }
        add rule inet loss in iifname eth0 numgen random mod 100 < 2 jump lose
        """);
    return host;
  }

  /** Starts the primary db1, and its replicas db2 and db3. */
  void startDatabases() throws IOException {
    Path folder = lab.folder("postgres");
    String primary = folder.resolve("db1").toString();
    ExternalCommand.run(List.of("chown", "postgres", folder.toString())).orThrow();
    ExternalCommand.run(
            asPostgres(
                postgres + "/initdb", "-NA", "trust", "--no-locale", "--wal-segsize=1", primary))
        .orThrow();
    Files.writeString(
        Path.of(primary, "pg_hba.conf"),
        """
        host all postgres 127.0.0.1/32 trust
        host replication postgres 192.0.2.32/31 trust
        """
            + databaseAccess);
    Files.writeString(
        Path.of(primary, "postgresql.conf"),
        """
        listen_addresses = '*'
        unix_socket_directories = ''
        dynamic_shared_memory_type = mmap
        shared_buffers = 8MB
        fsync = off
        wal_keep_size = 64MB
        primary_conninfo = 'host=192.0.2.31 user=postgres'
        """);
    for (String replica : List.of("db2", "db3")) {
      ExternalCommand.run(List.of("cp", "-a", primary, folder.resolve(replica).toString()))
          .orThrow();
      Files.createFile(folder.resolve(replica).resolve("standby.signal"));
    }
    for (int n = 1; n <= 3; n++) {
      String name = "db" + n;
      String data = folder.resolve(name).toString();
      add(name, 30 + n, asPostgres(postgres + "/postgres", "-D", data, "--cluster_name=" + name));
    }
    String setup =
        "CREATE USER sluice PASSWORD '%s'; ALTER USER postgres PASSWORD '%s'; CREATE TABLE t ()"
            .formatted(CHECK_PASSWORD, PASSWORD);
    lab.await("the primary", () -> sql("db1", setup).status() == 0);
    for (String replica : List.of("db2", "db3")) {
      lab.await(replica + " to replicate", () -> sql(replica, "TABLE t").status() == 0);
    }
  }

  /** Runs a statement on the database's own machine. */
  ExternalCommand.Result sql(String server, String statement) {
    return get(server).host.run(psql(), "-Xh", "127.0.0.1", "-U", "postgres", "-c", statement);
  }

  /** The lab's SIGTERM would have PostgreSQL wait, and its SIGKILL leave shared memory behind. */
  @Override
  public void close() {
    servers.values().forEach(server -> server.process.signalIfAlive(lastSignal(server)));
  }

  private static String lastSignal(Server server) {
    return server.host.name().startsWith("db") ? "QUIT" : "TERM";
  }

  private void add(String name, int number, List<String> command) {
    String address = "192.0.2." + number;
    LabHost host = lossy(lan.join(lab.host(name), address + "/24"));
    if (preparations.containsKey(address)) {
      host.exec("sh", "-ec", preparations.get(address));
      // With direct routing, a server replies to the clients itself.
      host.ip("route", "add", ApplicationClients.FTP_CLIENTS, "via", "192.0.2.9");
    }
    servers.put(name, new Server(host, address, command));
  }

  private static List<String> dnsmasq(String name) {
    return List.of(
        "dnsmasq",
        "--keep-in-foreground",
        "--conf-file=/dev/null",
        "--pid-file=",
        "--user=root",
        "--no-resolv",
        "--no-hosts",
        "--log-facility=-",
        "--auth-server=ns.example.com,eth0",
        "--auth-zone=example.com",
        "--txt-record=example.com," + name);
  }

  private List<String> rsyslog(String name) throws IOException {
    Path file =
        Files.writeString(
            lab.folder(name).resolve("rsyslog.conf"),
            """
            global(processInternalMessages="on" net.enableDNS="off")
            module(load="imudp")
            template(name="line" type="string" string="%s %%msg%%\\n")
            ruleset(name="remote") { action(type="omfile" file="%s" template="line") }
            input(type="imudp" port="514" ruleset="remote")
            """
                .formatted(name, messages));
    return List.of("rsyslogd", "-n", "-iNONE", "-f", file.toString());
  }

  private List<String> vsftpd(String name, String settings) throws IOException {
    Path files = lab.folder(name + "/files");
    Files.writeString(files.resolve("name"), name + "\n");
    Path file =
        Files.writeString(
            lab.folder(name).resolve("vsftpd.conf"),
            """
            listen=YES
            background=NO
            anonymous_enable=YES
            anon_root=%s
            secure_chroot_dir=%s
            %s\
            """
                .formatted(files, lab.folder(name + "/empty"), settings));
    return List.of("vsftpd", file.toString());
  }

  private static List<String> asPostgres(String... command) {
    List<String> all = new ArrayList<>(AS_POSTGRES);
    all.addAll(List.of(command));
    return all;
  }

  /** The initdb on the PATH may be a link, in a folder that lacks the other programs. */
  private static Path postgresPrograms() throws IOException {
    Requirements.tool("psql", "postgresql");
    return RequiredProgram.find("initdb", "postgresql").toRealPath().getParent();
  }
}
