package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each field of a local port is written by the header of its state machine alone. */
class PortWritersTest {
  private static final Pattern POINTER =
      Pattern.compile("struct (local|synproxy)_port \\*(\\w+)\\b(?!\\()");

  /**
   * The offsets {@code seq_delta} and {@code reply_seq_delta} are no state: several machines add to
   * them.
   */
  private static final Map<String, String> WRITERS =
      Map.of(
          "lport_state.h",
          "key|client|real_idx|last_event|phase|port|addr_idx|slow_path|close_info|server_port"
              + "|protocol|seq_delta|tsval_delta|reply_seq_delta",
          "client_addr_state.h",
          "addr_flags|addr_sent|addr_unacked|header_len|unconfirmed|first_seq|cookie"
              + "|early_cookie|last_tsval|seq_delta|reply_seq_delta",
          "synproxy_state.h",
          "proxied|synproxy_port\\..*|reply_seq_delta");

  @Test
  void onlyItsStateMachineWritesAField() throws IOException {
    Set<String> writers = new HashSet<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/bpf"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = file.getFileName().toString();
        for (String field : writtenFields(Files.readString(file))) {
          assertThat(field).as("written by %s", name).matches(WRITERS.getOrDefault(name, ""));
          writers.add(name);
        }
      }
    }
    assertThat(writers).isEqualTo(WRITERS.keySet());
  }

  private static Set<String> writtenFields(String source) {
    Set<String> fields = new HashSet<>();
    for (String function : source.split("\n}\n", -1)) {
      for (Matcher pointer = POINTER.matcher(function); pointer.find(); ) {
        String field = "\\b" + pointer.group(2) + "->(\\w+)";
        String prefix = pointer.group(1).equals("local") ? "" : "synproxy_port.";
        for (String write :
            List.of(
                field + "[\\w.\\[\\]]*( ([-+|&^]|<<|>>)?=\\s|\\+\\+|--)",
                "(?:WRITE\\w*|STORE_RELEASE|__sync_\\w+|memset|memcpy)\\(&?" + field)) {
          Pattern.compile(write)
              .matcher(function)
              .results()
              .forEach(found -> fields.add(prefix + found.group(1)));
        }
      }
    }
    return fields;
  }
}
