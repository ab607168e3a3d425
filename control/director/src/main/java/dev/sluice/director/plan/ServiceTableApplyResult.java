package dev.sluice.director.plan;

import java.util.List;

/**
 * What went wrong, if anything, when a new service table was applied to the data plane. Missing and
 * unsupported entries are listed only if they are new, so that a command is not blamed for an
 * existing problem.
 *
 * @param refusal why the kernel rejected the whole table, or empty if it did not
 * @param shortage the services and servers that were left out for lack of capacity, unless the
 *     previous table lacked them too
 * @param unsupported a message for each service that this data plane does not support, unless that
 *     was already so for the previous table
 */
public record ServiceTableApplyResult(
    String refusal, CapacityShortage shortage, List<String> unsupported) {
  /** The result if the table was applied completely, or if there is no data plane. */
  public static final ServiceTableApplyResult OK =
      new ServiceTableApplyResult("", CapacityShortage.NONE, List.of());
}
