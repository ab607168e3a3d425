package dev.sluice.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A D-Bus of a test's own, as strict as a system bus, with the policy of our packages. */
record OwnBus(LabHost host, Path folder) {
  static final String NAME = "org.keepalived.Vrrp1";

  static OwnBus on(LabHost host) {
    return new OwnBus(host, host.lab().folder(host.name() + "-bus"));
  }

  String address() {
    return "unix:path=" + folder.resolve("socket");
  }

  /** The same director, which takes this for the system bus. */
  LabDirector use(LabDirector director) {
    return director
        .environment("DBUS_SYSTEM_BUS_ADDRESS", address())
        .environment("TMPDIR", folder.toString());
  }

  /** Starts it, and waits until it answers. */
  LabProcess start(String morePolicy) throws IOException {
    Path file = folder.resolve("bus.conf");
    Files.writeString(
        file,
        """
        <busconfig>
          <listen>%s</listen>
          <auth>EXTERNAL</auth>
          <policy context="default">
            <allow user="*"/>
            <allow send_type="signal"/>
            <allow send_requested_reply="true" send_type="method_return"/>
            <allow send_requested_reply="true" send_type="error"/>
            <allow receive_sender="*"/>
            <allow send_destination="org.freedesktop.DBus"/>
          </policy>
          <include>%s</include>
          %s
        </busconfig>
        """
            .formatted(
                address(),
                Requirements.repository().resolve("packaging/dbus/sluice.conf"),
                morePolicy));
    LabProcess bus =
        host.start(
            "bus",
            List.of(
                "dbus-daemon",
                "--nofork",
                "--nosyslog",
                "--print-address",
                "--config-file=" + file));
    bus.awaitLog("guid=", Lab.AWAIT_TIMEOUT);
    return bus;
  }

  ExternalCommand.Result busctl(String... words) {
    return host.run(command(words).toArray(String[]::new));
  }

  List<String> command(String... words) {
    var command = new ArrayList<>(List.of("busctl", "--address=" + address(), "--no-pager"));
    command.addAll(List.of(words));
    return command;
  }

  /** Waits until an instance's {@code State} has this word. */
  void awaitState(String name, String path, String word) {
    host.lab()
        .await(
            path + " to be " + word,
            () ->
                busctl("get-property", name, path, NAME + ".Instance", "State")
                    .out()
                    .contains(word));
  }

  /** Starts {@code busctl monitor}, and waits until it listens. */
  LabProcess monitor() {
    LabProcess monitor =
        host.start(
            "monitor",
            command(
                "--json=short", "--match=type=signal,path_namespace=/org/keepalived", "monitor"));
    monitor.awaitLog("Monitoring bus message stream", Lab.AWAIT_TIMEOUT);
    return monitor;
  }

  /** What a monitor has heard of each object, as {@code VrrpStatusChange u 2}. */
  static Map<String, List<String>> signals(LabProcess monitor) {
    var heard = new TreeMap<String, List<String>>();
    for (String line : monitor.log().lines().filter(l -> l.endsWith("}}")).toList()) {
      LenientJson signal = LenientJson.parse(line);
      String path = signal.get("path").text();
      if (path.startsWith("/org/keepalived")) {
        LenientJson payload = signal.get("payload");
        var words = new StringBuilder(signal.get("interface").text().replace(NAME + ".", ""));
        words.append('.').append(signal.get("member").text());
        for (LenientJson argument : payload.get("data").items()) {
          words
              .append(' ')
              .append(payload.get("type").text())
              .append(' ')
              .append(argument.number());
        }
        heard.computeIfAbsent(path, _ -> new ArrayList<>()).add(words.toString());
      }
    }
    return heard;
  }
}
