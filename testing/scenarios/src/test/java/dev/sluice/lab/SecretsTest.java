package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.KeywordDocs;
import dev.sluice.config.model.script.Secrecy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Plants a marker in every keyword that the tables declare secret, and searches every output of a
 * daemon for it.
 */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class SecretsTest {
  /** Hexadecimal, and with two more digits as long as a VRRP password may be. */
  private static final String MARKER = "5ec4e7";

  private static final String API = "http://127.0.0.1:9180";

  /** A line {@code <place>} stands for the secret keywords of that block. */
  private static final String SERVICE =
      """
      virtual_server 10.94.1.100 PORT {
        protocol TCP
        lb_kind DR
        lb_algo rr
        delay_loop 1
        warmup 0
        retry 0
        <virtual_server>
        real_server 10.94.1.1 PORT {
          <virtual_server > real_server>
          HTTP_GET {
            url {
              method POST
              json_match $.asked nothing
              <virtual_server > real_server > HTTP_GET > url>
            }
          }
          SSL_GET {
            url {
              <virtual_server > real_server > SSL_GET > url>
            }
          }
          UDP_CHECK {
            require_reply ff
            <virtual_server > real_server > UDP_CHECK>
          }
          REDIS_CHECK {
            <virtual_server > real_server > REDIS_CHECK>
          }
          SCRIPTED
        }
      }
      """;

  private static final String FILE =
      """
      global_defs {
        script_user root
        enable_snmp_vrrp
        enable_snmp_checker
        snmp_socket unix:FOLDER/agentx
        notify_fifo FOLDER/all
        vrrp_notify_fifo FOLDER/vrrp
        lvs_notify_fifo FOLDER/lvs
        <global_defs>
      }
      api {
        listen 127.0.0.1:9180
      }
      SSL {
        <SSL>
      }
      vrrp_script probe {
        weight -1
        <vrrp_script>
      }
      bfd_instance peer {
        neighbor_ip 10.94.1.2
        auth_type sha1
        <bfd_instance>
      }
      vrrp_sync_group both {
        group {
          web
          signed
        }
        <vrrp_sync_group>
      }
      vrrp_instance web {
        interface eth0
        virtual_router_id 51
        state MASTER
        authentication {
          auth_type PASS
          <vrrp_instance > authentication>
        }
        virtual_ipaddress {
          10.94.1.100/24
        }
        <vrrp_instance>
      }
      vrrp_instance signed {
        interface eth0
        virtual_router_id 52
        state MASTER
        auth_hmac {
          active_key 1
          <vrrp_instance > auth_hmac>
        }
        virtual_ipaddress {
          10.94.1.101/24
        }
      }
      vrrp_instance tracking {
        interface eth0
        virtual_router_id 53
        virtual_ipaddress {
          10.94.1.102/24
        }
        track_script {
          probe
        }
        track_bfd {
          peer weight -1
        }
      }
      floating_address 10.94.1.100 {
        provider command
        <floating_address>
      }
      """
          + SERVICE
              .replace("PORT", "80")
              .replace(
                  "SCRIPTED",
                  "MISC_CHECK {\nmisc_timeout 30\n<virtual_server > real_server > MISC_CHECK>\n}");

  /** Answers every request with a text that repeats it, as a careless server does. */
  private static final String ECHO =
      """
      import socket, threading
      u = socket.socket(type=socket.SOCK_DGRAM); u.bind(("10.94.1.1", 80))
      def datagrams():
          while True: u.sendto(*u.recvfrom(2000))
      threading.Thread(target=datagrams).start()
      l = socket.create_server(("10.94.1.1", 80)); print("listening", flush=True)
      while True:
          with l.accept()[0] as c:
              try:
                  words = c.recv(2000).split()
                  c.sendall(b'HTTP/1.0 200 OK\\r\\n\\r\\n{"asked":"%s"}' % words[1]
                      if words[:1] == [b"POST"] else b"-ERR " + b" ".join(words) + b"\\r\\n")
              except OSError: pass
      """;

  private record Row(String place, String keyword, String part) {
    String line(String marker, Path script) {
      String value =
          switch (part) {
            case "value" -> marker;
            case "value of the header" -> "\"Authorization: Bearer " + marker + "\"";
            case "query" -> "/health?key=" + marker;
            case "arguments" -> "\"" + script + " --key=" + marker + "\"";
            case "key material" -> "1 " + marker.repeat(4);
            default -> throw new AssertionError("no sample for a secret " + part);
          };
      return keyword + " " + value + "\n";
    }
  }

  private final List<String> leaks = new ArrayList<>();

  @Test
  void noOutputShowsASecret(Lab lab) throws IOException {
    Requirements.root();
    Requirements.tool("curl", "curl");
    Requirements.tool("python3", "python3");
    SnmpMachine machine = SnmpMachine.in(lab);
    Path folder = machine.folder();
    Path script = Files.writeString(folder.resolve("script"), "#!/bin/sh\necho \"$@\"\nexit 1\n");
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    List<Row> rows = secretRows();
    assertThat(rows)
        .hasSizeGreaterThan(30)
        .allSatisfy(
            row -> assertThat(FILE).as("a block for " + row).contains("<" + row.place + ">"));
    String template = FILE.replace("FOLDER", folder.toString());
    String first = plant(template, rows, MARKER + "a1", script);
    String second = plant(template, rows, MARKER + "b2", script);

    LabProcess _ = machine.agent();
    machine
        .host()
        .start("echo", List.of("python3", "-c", ECHO))
        .awaitLog("listening", Lab.AWAIT_TIMEOUT);
    LabDirector director =
        LabDirector.sluice(machine.host(), Requirements.launcher(), first)
            .options("--log-level", "debug")
            .start();
    director.awaitMaster("web", "10.94.1.100");
    String reader = director.runCommand("token", "make", "reader").orThrow().strip();
    String admin = director.runCommand("token", "make", "admin", "--admin").orThrow().strip();
    List<String> tokens = List.of("", reader, admin);
    // Each check has quoted an answer that repeats its secret.
    for (String echo : List.of("is '/health?***'", "$8 ***", "reply ***", "expected 0 (***)")) {
      Await.until(
          "a check result with " + echo,
          Lab.AWAIT_TIMEOUT,
          () -> http(director, "", "/api/v1/services").contains(echo),
          () -> http(director, "", "/api/v1/services"));
    }

    String block =
        plant(
            SERVICE.replace("PORT", "81").replace("SCRIPTED", ""),
            rows.stream().filter(row -> !row.part.equals("arguments")).toList(),
            MARKER + "c3",
            script);
    assertThat(add(director, admin, mistyped(block))).endsWith("409");
    assertThat(add(director, admin, block)).endsWith("200");

    director.configure(second);
    assertThat(http(director, reader, "/api/v1/diff"))
        .contains("header Authorization: *** changed", "path changed", "body changed");
    assertThat(cli(director, "diff")).contains("payload changed");
    Path other = Files.writeString(folder.resolve("other.conf"), second);
    director.configure(first);
    assertThat(cli(director, "apply", other.toString(), "--confirm", "10m")).contains("changed");
    assertThat(http(director, admin, "/api/v1/rollback", "-XPOST")).endsWith("200");

    director.configure(mistyped(second));
    assertThat(cli(director, "check", director.configurationFile().toString())).contains("***");
    assertThat(http(director, admin, "/api/v1/reload", "-XPOST")).contains("would be gone");
    searchEverything(director, machine, tokens);
    assertThat(cli(director, "reload", "--force")).contains("changed");
    searchHttp(director, tokens);
    Path report = folder.resolve("report");
    assertThat(cli(director, "bug-report", report.toString())).contains("included  status");
    assertThat(search("bug report", Files.readString(report))).doesNotContain(reader, admin);

    director.process().terminate(Lab.AWAIT_TIMEOUT);
    assertThat(search("log", director.process().log())).contains(script + " *** ");
    assertThat(leaks).isEmpty();
  }

  private void searchEverything(LabDirector director, SnmpMachine machine, List<String> tokens) {
    searchHttp(director, tokens);
    for (String command :
        List.of(
            "status",
            "status --json",
            "get services reals checks scripts trackers instances bfd -o json",
            "get scripts checks -o wide",
            "why real 10.94.1.1",
            "why instance tracking",
            "metrics")) {
      assertThat(search(command, director.runCommand(command.split(" ")).orThrow())).isNotEmpty();
    }
    machine.awaitValue(SnmpMachine.MIB + ".1.1.0", "sluice");
    assertThat(search("SNMP", machine.walk(SnmpMachine.MIB).toString())).contains("'***'");
    Map.of("USR1", "keepalived.data", "RTMIN+2", "keepalived.json")
        .forEach((signal, name) -> {
          Path dump = director.runtimeDirectory().resolve(name);
          director.process().signal(signal);
          director.host().lab().await(name, () -> Files.exists(dump));
          assertThat(search(name, director.host().run("cat", dump.toString()).orThrow()))
              .contains("'***'");
        });
  }

  private void searchHttp(LabDirector director, List<String> tokens) {
    for (String token : tokens) {
      for (String path :
          List.of(
              "/metrics",
              "/api/v1/status",
              "/api/v1/overview",
              "/api/v1/history",
              "/api/v1/diff",
              "/api/v1/configuration",
              "/api/v1/events?since=0",
              "/api/v1/services",
              "/api/v1/services/10.94.1.100:81/tcp",
              "/api/v1/why/instance/tracking",
              "/api/v1/why/service/10.94.1.100",
              "/api/v1/why/real/10.94.1.1")) {
        assertThat(http(director, token, path))
            .as(path)
            .matches(token.isEmpty() ? "(?s).*(200|401)" : "(?s).*200");
      }
    }
  }

  private static List<Row> secretRows() {
    // These hide only values that are errors, which would take the block out.
    Set<String> onlyErrors =
        Set.of("token_file", "endpoint", "metadata_endpoint", "proxy", "proxy_login_file");
    return KeywordDocs.all().stream()
        .filter(entry -> entry.secrecy() != Secrecy.NONE && !onlyErrors.contains(entry.keyword()))
        .map(entry -> new Row(entry.blockPath(), entry.keyword(), entry.secrecy().part()))
        .toList();
  }

  private static String plant(String template, List<Row> rows, String marker, Path script) {
    String text = template;
    for (Row row : rows) {
      String place = "<" + row.place + ">";
      text = text.replace(place, row.line(marker, script) + place);
    }
    return text.replaceAll("<.*>", "");
  }

  /** Errors that a diagnostic, a refusal and the status quote. */
  private static String mistyped(String text) {
    return text.replace("Authorization:", "Authorization")
        .replace("password ", "pasword=")
        .replace("payload ", "payload x")
        .replaceAll("(quorum_down|notify_down) \"(.*)\"", "$1 $2");
  }

  private String add(LabDirector director, String token, String block) {
    String quoted = block.replace("\"", "\\\"").replace("\n", "\\n");
    String body = "{\"changes\":[{\"operation\":\"add\",\"block\":\"" + quoted + "\"}]}";
    return http(director, token, "/api/v1/changes", "--data-binary", body);
  }

  /** The body, followed by the status. */
  private String http(LabDirector director, String token, String path, String... options) {
    var command = new ArrayList<>(List.of("curl", "-sS", "-m", "30", "-w", "%{http_code}"));
    command.addAll(token.isEmpty() ? List.of() : List.of("-H", "Authorization: Bearer " + token));
    command.addAll(List.of(options));
    command.add(API + path);
    return search(path, director.host().run(command.toArray(String[]::new)).out());
  }

  private String cli(LabDirector director, String... words) {
    ExternalCommand.Result result = director.runCommand(words);
    return search("sluice " + words[0], result.out() + result.err());
  }

  private String search(String source, String output) {
    int at = output.toLowerCase(Locale.ROOT).indexOf(MARKER);
    if (at >= 0) {
      leaks.add(source + ": " + output.substring(Math.max(0, at - 150), at + MARKER.length()));
    }
    return output;
  }
}
