package dev.sluice.config.table;

import dev.sluice.config.text.Tokenizer;
import dev.sluice.linux.SpellingSuggestions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Produces the advice for an unknown keyword, for the {@link ConfigParser}. It looks for a synonym
 * or a similar spelling in the current block, and then for another block that accepts the keyword.
 */
final class KeywordSuggester {
  /**
   * Sets of names for the same setting, as used by other blocks, older versions or other programs.
   */
  private static final List<Set<String>> SYNONYMS =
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

  private final KeywordTable<?> root;
  private final Map<String, String> blockByKeyword = new HashMap<>();

  KeywordSuggester(KeywordTable<?> root) {
    this.root = root;
  }

  /**
   * The keyword that the user probably intended.
   *
   * @param keyword a keyword of the current block
   * @param same true if the written word is a synonym, and false if it is only spelled similarly
   */
  record Match(String keyword, boolean same) {}

  /**
   * Returns the block's keyword that is a synonym of the written word or is spelled similarly, or
   * null if there is none.
   */
  @Nullable Match findMatch(KeywordTable<?> block, String written) {
    String token = Tokenizer.normalizeFirstToken(written);
    Keyword<?> exact = block.find(token);
    if (exact != null) {
      return new Match(exact.name(), false);
    }
    for (Set<String> same : SYNONYMS) {
      if (same.contains(token)) {
        for (Keyword<?> row : block.rows()) {
          if (same.contains(row.name())) {
            return new Match(row.name(), true);
          }
        }
      }
    }
    Optional<String> near = SpellingSuggestions.forConfigKeyword(token, block.names());
    Keyword<?> row = near.isPresent() ? block.find(near.get()) : null;
    return row == null ? null : new Match(row.name(), false);
  }

  /**
   * Returns advice on what to write instead, or an empty string if there is none.
   *
   * @param meant the result of {@link #findMatch}
   */
  String remedy(KeywordTable<?> block, String text, @Nullable Match meant) {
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
    String home = describeValidBlock(text);
    return home == null ? "" : "'" + text + "' belongs " + home;
  }

  /** Returns advice if a nested block has a synonym of the word, and otherwise null. */
  private @Nullable String inInnerBlock(KeywordTable<?> block, String text) {
    if (block == root
        || block.rows().stream()
            .map(Keyword::block)
            .anyMatch(inner -> inner != null && inner.find(text) != null)) {
      return null;
    }
    for (Keyword<?> row : block.rows()) {
      KeywordTable<?> inner = row.block();
      Match meant = inner == null ? null : findMatch(inner, text);
      if (meant != null && meant.same()) {
        return "write '" + meant.keyword() + "' in an inner block, such as " + row.name();
      }
    }
    return null;
  }

  private @Nullable String describeValidBlock(String text) {
    if (blockByKeyword.isEmpty()) {
      collect(root, new HashSet<>());
    }
    return blockByKeyword.get(text);
  }

  private void collect(KeywordTable<?> block, Set<KeywordTable<?>> visited) {
    if (!visited.add(block)) {
      return;
    }
    for (Keyword<?> row : block.rows()) {
      blockByKeyword.putIfAbsent(
          row.name(), block == root ? "at the top level" : "in " + block.name());
      KeywordTable<?> inner = row.block();
      if (inner != null) {
        collect(inner, visited);
      }
    }
  }
}
