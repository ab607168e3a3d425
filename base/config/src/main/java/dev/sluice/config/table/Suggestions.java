package dev.sluice.config.table;

import dev.sluice.config.text.Tokenizer;
import dev.sluice.linux.Suggestion;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Suggests a keyword for a word that a block does not know. */
final class Suggestions {
  /**
   * Words for one thing: what one block, an older version or another program calls so has the name
   * of its neighbours elsewhere.
   */
  private static final List<Set<String>> SAME =
      List.of(
          Set.of("retry", "nb_get_retry", "retries", "max_retries"),
          Set.of(
              "connect_timeout", "timeout", "misc_timeout", "connection_timeout", "check_timeout"),
          Set.of("delay_loop", "interval", "advert_int", "check_interval", "inter"),
          Set.of("delay_before_retry", "retry_interval", "retry_delay"),
          Set.of("connect_port", "port", "check_port"),
          Set.of("connect_ip", "host", "ip_address"),
          Set.of("bindto", "source_ip", "src_ip", "mcast_src_ip", "unicast_src_ip"),
          Set.of("script", "misc_path", "command"),
          Set.of("virtualhost", "http_host", "hostname"),
          Set.of("status_code", "expected_status", "http_status"),
          Set.of("lb_algo", "lvs_sched", "scheduler", "lb_method", "algorithm", "balance"),
          Set.of("lb_kind", "lvs_method", "forwarding_method"),
          Set.of("persistence_timeout", "persistent", "persistence", "sticky"),
          Set.of("virtual_router_id", "vrid", "router_id"),
          Set.of("virtual_ipaddress", "virtual_address", "vip", "virtual_ip"),
          Set.of("notify_master", "master_script", "on_master"),
          Set.of("notify_backup", "backup_script", "on_backup"),
          Set.of("uthreshold", "maxconn", "max_conns", "max_connections"),
          Set.of("real_server", "server"),
          Set.of("inhibit_on_failure", "inhibit"),
          Set.of("track_file", "vrrp_track_file"),
          Set.of("garp_master_delay", "vrrp_garp_master_delay"),
          Set.of("garp_master_repeat", "vrrp_garp_master_repeat"),
          Set.of("garp_master_refresh", "vrrp_garp_master_refresh"),
          Set.of("garp_master_refresh_repeat", "vrrp_garp_master_refresh_repeat"),
          Set.of("garp_lower_prio_delay", "vrrp_garp_lower_prio_delay"),
          Set.of("garp_lower_prio_repeat", "vrrp_garp_lower_prio_repeat"),
          Set.of("version", "vrrp_version"),
          Set.of("strict_mode", "vrrp_strict"),
          Set.of("skip_check_adv_addr", "vrrp_skip_check_adv_addr"));

  private final Block<?> root;
  private final Map<String, String> homes = new HashMap<>();

  Suggestions(Block<?> root) {
    this.root = root;
  }

  /**
   * The keyword that was probably meant.
   *
   * @param keyword the block's own
   * @param same the word is the name of the same thing elsewhere; else they only look alike
   */
  record Meant(String keyword, boolean same) {}

  /** The block's own keyword for it; null: none is near. */
  @Nullable Meant meant(Block<?> block, String written) {
    String word = Tokenizer.meant(written);
    Keyword<?> exact = block.find(word);
    if (exact != null) {
      return new Meant(exact.name(), false);
    }
    for (Set<String> same : SAME) {
      if (same.contains(word)) {
        for (Keyword<?> row : block.rows()) {
          if (same.contains(row.name())) {
            return new Meant(row.name(), true);
          }
        }
      }
    }
    Optional<String> near = Suggestion.inFile(word, block.names());
    Keyword<?> row = near.isPresent() ? block.find(near.get()) : null;
    return row == null ? null : new Meant(row.name(), false);
  }

  /**
   * Advice on what to write instead; empty when there is none.
   *
   * @param meant as {@link #meant} says
   */
  String remedy(Block<?> block, String text, @Nullable Meant meant) {
    if (text.startsWith("$")) {
      return "a definition is $NAME=value: no blank before '=', and a name begins with a letter";
    }
    if (meant != null) {
      return meant.same()
          ? "in " + block.name() + " this is called '" + meant.keyword() + "'"
          : "did you mean '" + meant.keyword() + "'?";
    }
    String inner = inInnerBlock(block, text);
    if (inner != null) {
      return inner;
    }
    String home = home(text);
    return home == null ? "" : "'" + text + "' belongs " + home;
  }

  /** Advice for a word that an inner block knows by another name. */
  private @Nullable String inInnerBlock(Block<?> block, String text) {
    if (block == root
        || block.rows().stream()
            .map(Keyword::block)
            .anyMatch(inner -> inner != null && inner.find(text) != null)) {
      return null;
    }
    for (Keyword<?> row : block.rows()) {
      Block<?> inner = row.block();
      Meant meant = inner == null ? null : meant(inner, text);
      if (meant != null && meant.same()) {
        return "write '" + meant.keyword() + "' in an inner block, such as " + row.name();
      }
    }
    return null;
  }

  private @Nullable String home(String text) {
    if (homes.isEmpty()) {
      collect(root, new HashSet<>());
    }
    return homes.get(text);
  }

  private void collect(Block<?> block, Set<Block<?>> visited) {
    if (!visited.add(block)) {
      return;
    }
    for (Keyword<?> row : block.rows()) {
      homes.putIfAbsent(row.name(), block == root ? "at the top level" : "in " + block.name());
      Block<?> inner = row.block();
      if (inner != null) {
        collect(inner, visited);
      }
    }
  }
}
