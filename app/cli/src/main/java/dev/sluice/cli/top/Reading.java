package dev.sluice.cli.top;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.api.control.ControlClient.Connection;
import dev.sluice.api.control.ControlClient.NoDaemonException;
import dev.sluice.api.control.ControlClient.RefusedException;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.cli.command.DaemonQuestion;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The daemon at one moment.
 *
 * @param nanos of that moment, on the scale of {@link System#nanoTime}
 * @param at the same by the calendar
 * @param director the name of this machine
 * @param head all but the services
 * @param services in the order of the configuration
 * @param servers of the services that were asked for, by the service's name
 */
public record Reading(
    long nanos,
    Instant at,
    String director,
    StatusReport head,
    List<ServiceLine> services,
    Map<String, List<Real>> servers) {
  public Reading {
    services = List.copyOf(services);
    servers = Map.copyOf(servers);
  }

  /**
   * Asks the daemon: once for itself, once for a line a service, and once more for each further
   * open service.
   *
   * @param open services whose servers are wanted, too
   */
  public static Reading of(Connection daemon, List<String> open, String director)
      throws NoDaemonException, RefusedException {
    var servers = new HashMap<String, List<Real>>();
    open.forEach(service -> servers.put(service, List.of()));
    StatusReport head = null;
    for (String name : open.isEmpty() ? List.of("") : open) {
      StatusReport status = daemon.ask(new Request.Status(name), StatusReport.class);
      status.services().stream()
          .filter(s -> ServiceLine.name(s).equals(name))
          .forEach(s -> servers.put(name, s.reals()));
      head = head == null ? status : head;
    }
    var text = new ByteArrayOutputStream();
    List<ServiceLine> lines =
        DaemonQuestion.copyText(daemon, ServiceLine.TEXT, new PrintStream(text, false, UTF_8))
            ? text.toString(UTF_8).lines().map(ServiceLine::parse).toList()
            : ServiceLine.of(daemon.ask(new Request.Status(), StatusReport.class));
    return new Reading(
        System.nanoTime(), Instant.now(), director, Objects.requireNonNull(head), lines, servers);
  }
}
