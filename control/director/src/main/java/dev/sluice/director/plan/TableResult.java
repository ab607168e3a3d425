package dev.sluice.director.plan;

import java.util.List;

/**
 * The result of giving the plane a table.
 *
 * @param refusal why the kernel refused the whole table; empty: it did not
 * @param shortage entries that the plane has no room for, and had room for before
 * @param unsupported services that this plane cannot have and did not have to have before, in
 *     sentences
 */
public record TableResult(String refusal, Shortage shortage, List<String> unsupported) {
  /** The table is complete, or there is no plane. */
  public static final TableResult FINE = new TableResult("", Shortage.NONE, List.of());
}
