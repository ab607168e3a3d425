package dev.sluice.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** A machine with Debian's snmpd, and the folder of that agent. */
record SnmpMachine(LabHost host, Path folder) {
  /** KEEPALIVED-MIB. */
  static final String MIB = ".1.3.6.1.4.1.9586.100.5";

  private static final String AGENT = "127.0.0.1:1161";
  private static final Pattern OBJECT =
      Pattern.compile("(?m)^(\\.[0-9.]+) = (.*(?:\\n(?!\\.1).*)*)");

  static SnmpMachine in(Lab lab) {
    return on(lab.segment("lan").join(lab.host("one"), "10.94.1.1/24"));
  }

  static SnmpMachine on(LabHost host) {
    Requirements.tool("snmpd", "snmpd");
    Requirements.tool("snmpwalk", "snmp");
    return new SnmpMachine(host, host.lab().folder("snmp"));
  }

  Path socket() {
    return folder.resolve("agentx");
  }

  /** An agent with files of its own. */
  LabProcess agent() throws IOException {
    return agent("udp");
  }

  /** The same; by "tcp" no notification is lost, and their receiver has to be there before. */
  LabProcess agent(String notifyBy) throws IOException {
    Path file = folder.resolve("snmpd.conf");
    Files.writeString(
        file,
        """
        rwcommunity public
        master agentx
        agentXSocket %s
        agentXTimeout 10
        dontLogTCPWrappersConnects yes
        agentAddress udp:%s
        trapsess -v2c -c public %s:127.0.0.1:1162
        [snmp] mibs :
        """
            .formatted(socket(), AGENT, notifyBy));
    LabProcess agent = start("snmpd", "-f", "-C", "-c", file + "", "-Le", "-I", "-smux");
    agent.awaitLog("NET-SNMP version", Lab.AWAIT_TIMEOUT);
    return agent;
  }

  /** A receiver of notifications, which has each in a line of its log. */
  LabProcess trapReceiver() throws IOException {
    Requirements.tool("snmptrapd", "snmptrapd");
    Path file = folder.resolve("traps.conf");
    Files.writeString(file, "disableAuthorization yes\n[snmp] mibs :\n");
    LabProcess receiver =
        start(
            "snmptrapd",
            "-f",
            "-C",
            "-c",
            file + "",
            "-n",
            "-On",
            "-Lo",
            "127.0.0.1:1162,tcp:127.0.0.1:1162");
    receiver.awaitLog("NET-SNMP version", Lab.AWAIT_TIMEOUT);
    return receiver;
  }

  private LabProcess start(String program, String... words) {
    return host.start(program, alone(program, words));
  }

  /** A command of net-snmp that leaves its notes in this folder, not in the machine's. */
  private List<String> alone(String program, String... words) {
    var command = new ArrayList<>(List.of("env", "SNMP_PERSISTENT_DIR=" + folder, program));
    command.addAll(List.of(words));
    return command;
  }

  /** Runs one of net-snmp's clients against the agent. */
  ExternalCommand.Result run(String program, String... words) {
    List<String> command =
        alone(program, "-v2c", "-c", "public", "-t10", "-r0", "-On", "-m", "", AGENT);
    command.addAll(List.of(words));
    return host.run(command.toArray(String[]::new));
  }

  /** Sends the receiver a notification of this kind. */
  void notify(String kind) {
    List<String> command =
        alone("snmptrap", "-v2c", "-c", "public", "-m", "", "127.0.0.1:1162", "", kind);
    host.exec(command.toArray(String[]::new));
  }

  String ask(String program, String name) {
    return run(program, name).out();
  }

  ExternalCommand.Result set(String name, int value) {
    return run("snmpset", name, "i", Integer.toString(value));
  }

  void awaitValue(String name, String value) {
    host.lab()
        .await(name + " to be " + value, () -> PhraseMatcher.isIn(ask("snmpget", name), value));
  }

  /** The objects below some names, in the order of the walks. */
  Map<String, String> walk(String... names) {
    var objects = new LinkedHashMap<String, String>();
    for (String name : names) {
      OBJECT
          .matcher(run("snmpwalk", name).orThrow())
          .results()
          .forEach(found -> objects.put(found.group(1), found.group(2).strip()));
    }
    return objects;
  }
}
