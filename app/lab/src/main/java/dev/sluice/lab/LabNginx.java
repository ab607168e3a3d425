package dev.sluice.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Runs a real nginx on a host of the lab, as a proxy or a web server. Its configuration, logs and
 * temporary files are kept in a folder of the lab. Starting it blocks until nginx listens.
 */
public final class LabNginx {
  private final LabHost host;
  private final Path folder;
  private final String address;
  private final int port;
  private final Path program;
  private LabProcess process;

  private LabNginx(LabHost host, Path program, Path folder, String address, int port) {
    this.host = host;
    this.program = program;
    this.folder = folder;
    this.address = address;
    this.port = port;
    this.process = launch();
  }

  /** Returns whether nginx is installed. */
  public static boolean installed() {
    return ExternalCommand.find("nginx").isPresent();
  }

  /**
   * Starts nginx with these lines in its {@code http} block, and waits until it listens on {@code
   * address}:{@code port}. Its access log has one line per request, with the client's address, the
   * destination address, and the request.
   */
  public static LabNginx start(LabHost host, String address, int port, String http) {
    Path folder = host.lab().folder(host.name() + "-nginx");
    String configuration =
        """
        daemon off;
        user root;
        worker_processes 1;
        pid %1$s/nginx.pid;
        error_log %1$s/error.log;
        events { worker_connections 4096; }
        http {
          log_format lab '$remote_addr $server_addr $request';
          access_log %1$s/access.log lab;
          client_body_temp_path %1$s/body;
          proxy_temp_path %1$s/proxy;
          fastcgi_temp_path %1$s/fastcgi;
          uwsgi_temp_path %1$s/uwsgi;
          scgi_temp_path %1$s/scgi;
        %2$s}
        """
            .formatted(folder, http.indent(2));
    Path program = folder.resolve("nginx");
    try {
      Files.writeString(folder.resolve("nginx.conf"), configuration);
      if (!Files.exists(program)) {
        Files.createSymbolicLink(
            program,
            ExternalCommand.find("nginx")
                .orElseThrow(
                    () -> new LabException("nginx is not installed: apt-get install nginx-light")));
      }
    } catch (IOException e) {
      throw new LabException("cannot prepare nginx in " + folder + ": " + e.getMessage());
    }
    var nginx = new LabNginx(host, program, folder, address, port);
    nginx.awaitListening();
    return nginx;
  }

  /**
   * Starts a web server that responds like {@link LabWebServer}, with its host's name and the
   * client's address.
   */
  public static LabNginx web(LabHost host, int port) {
    return start(
        host,
        "0.0.0.0",
        port,
        """
        server {
          listen %d backlog=1024;
          location / { return 200 "%s $remote_addr\\n"; }
        }
        """
            .formatted(port, host.name()));
  }

  /**
   * Starts nginx again with the same files, after {@link LabProcess#kill} or {@link
   * LabProcess#terminate}.
   */
  public void restart() {
    process = launch();
    awaitListening();
  }

  /** Returns nginx's master process. */
  public LabProcess process() {
    return process;
  }

  /** Returns the lines of the access log. */
  public List<String> accessLog() {
    try {
      Path log = folder.resolve("access.log");
      return Files.exists(log) ? Files.readAllLines(log) : List.of();
    } catch (IOException e) {
      throw new LabException("cannot read nginx's access log: " + e.getMessage());
    }
  }

  private LabProcess launch() {
    return host.start(
        "nginx",
        List.of(
            program.toString(),
            "-p",
            folder.toString(),
            "-c",
            folder.resolve("nginx.conf").toString()));
  }

  private void awaitListening() {
    Await.until(
        "nginx on " + host + " to listen on " + address + ":" + port,
        Duration.ofSeconds(30),
        () -> {
          if (!process.alive()) {
            throw new LabException("nginx on " + host + " ended: " + process.log());
          }
          return host.isListening(address, port);
        },
        process::log);
  }
}
