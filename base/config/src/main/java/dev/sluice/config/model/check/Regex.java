package dev.sluice.config.model.check;

import java.util.List;

/**
 * A regular expression that an HTTP check applies to the response body.
 *
 * @param options the names of PCRE2 options, such as caseless and multiline
 * @param noMatch whether the body must not match
 * @param maxOffset the last offset at which a match may begin, or {@link Integer#MAX_VALUE} for no
 *     limit
 */
public record Regex(
    String pattern, List<String> options, boolean noMatch, int minOffset, int maxOffset) {
  public Regex {
    options = List.copyOf(options);
  }
}
