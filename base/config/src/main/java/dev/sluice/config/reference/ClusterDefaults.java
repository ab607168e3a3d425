package dev.sluice.config.reference;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the defaults that a {@code cluster} block gives. It expands small sample files as {@code
 * sluice check --expand} does, and collects the lines that the parser has added. The reference
 * therefore shows the values that the daemon applies.
 */
final class ClusterDefaults {
  private static final String PAIR =
      """
      cluster {
        director lb1 192.0.2.11
        director lb2 192.0.2.12
      }
      vrrp_instance web {
        virtual_router_id 51
        virtual_ipaddress {
          192.0.2.10/24
        }
      }
      virtual_server 192.0.2.10 80 {
        lb_kind DR
        real_server 192.0.2.21 80 {
        }
      }
      """;

  private static final String PROGRAM =
      """
      cluster {
        director lb1 192.0.2.11
        director lb2 192.0.2.12
      }
      vrrp_track_program nginx {
        port 80
        TCP_CHECK {
        }
      }
      vrrp_instance web {
        virtual_router_id 51
        virtual_ipaddress {
          192.0.2.10/24
        }
        track_program {
          nginx
        }
      }
      """;

  private static final String ANNOUNCED =
      """
      cluster {
        director lb1 192.0.2.11 site main
        director lb2 192.0.2.12 site main
      }
      site main {
      }
      lvs_settings {
      }
      announce {
        virtual_ipaddress {
          198.51.100.10
        }
      }
      virtual_server 198.51.100.10 80 {
        real_server 192.0.2.21 80 {
        }
      }
      """;

  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)}");

  /** The added lines of each sample, by the sample's placeholder and the keyword's key. */
  private final Map<String, Map<String, String>> samples =
      Map.of(
          "lb1", addedLines(PAIR, "lb1"),
          "lb2", addedLines(PAIR, "lb2"),
          "program", addedLines(PROGRAM, "lb1"),
          "announced", addedLines(ANNOUNCED, "lb1"));

  /**
   * Returns a keyword's default in a file with a {@code cluster} block.
   *
   * @param key the {@link KeywordNotes#key} of the keyword
   * @param plainDefault the default without such a block
   * @throws IllegalStateException if the notes do not match what the parser does
   */
  String describe(String key, KeywordNotes notes, String plainDefault) {
    String source = notes.fields().getOrDefault("derived", key);
    String template = notes.field("cluster");
    List<String> values =
        samples.values().stream()
            .filter(lines -> lines.containsKey(source))
            .map(lines -> lines.getOrDefault(source, ""))
            .distinct()
            .toList();
    if (values.isEmpty() && template.isEmpty()) {
      return plainDefault;
    }
    if (values.isEmpty() || (template.isEmpty() && values.size() > 1)) {
      throw new IllegalStateException("the cluster's defaults for " + key + " are " + values);
    }
    return PLACEHOLDER
        .matcher(template.isEmpty() ? "{lb1}" : template)
        .replaceAll(found ->
            Matcher.quoteReplacement(
                found.group(1).equals("default") ? plainDefault : valueIn(found.group(1), source)));
  }

  private String valueIn(String sample, String key) {
    String value = samples.getOrDefault(sample, Map.of()).get(key);
    if (value == null) {
      throw new IllegalStateException("the sample " + sample + " has no default for " + key);
    }
    return value;
  }

  private static Map<String, String> addedLines(String file, String director) {
    Map<String, String> lines =
        valuesByKey(
            ConfigLoader.expand("sample.conf", file, ConfigEnvironment.ofDirector(director)));
    lines.keySet().removeAll(valuesByKey(file).keySet());
    // This line is part of the automatic check, and no default of a check that the file has.
    lines.remove("TCP_CHECK > half_open");
    return lines;
  }

  /** Reads a formatted file, in which each line has one keyword or a closing brace. */
  private static Map<String, String> valuesByKey(String file) {
    Map<String, String> values = new HashMap<>();
    List<String> path = new ArrayList<>();
    for (String line : file.lines().map(String::strip).toList()) {
      List<String> words = List.of(line.split(" ", 2));
      if (line.equals("}")) {
        path.removeLast();
      } else {
        values.put(KeywordNotes.key(path, words.getFirst()), words.getLast());
        if (line.endsWith("{")) {
          path.add(words.getFirst());
        }
      }
    }
    return values;
  }
}
