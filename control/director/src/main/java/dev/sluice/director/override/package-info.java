/**
 * Computes runtime overrides: changes made by command, such as drains, weights, additions, removals
 * and client blocks, that take precedence over the configuration file. The package consists of
 * immutable values and pure functions. The director's package {@code change} calls them, and holds
 * the current state.
 *
 * <ol>
 *   <li>{@link OverrideEditor} applies a command to the {@link RuntimeOverrides}, and {@link
 *       ClientBlockEditor} applies its client blocks. {@link ServiceSelectors} resolves the names
 *       that the operator has typed.
 *   <li>{@link SharedChangeRecorder} records the items that the command has set, so that they can
 *       be shared with the peers. An <em>item</em> is one aspect, such as the weight, of one
 *       service or server. {@link OverrideValueCodec} encodes the values.
 *   <li>{@link KnownSharedChanges} holds the shared changes of all directors, and {@link
 *       SharedChangeApplier} applies them to the local overrides. {@link MinHealthyServersRule}
 *       cancels concurrent changes that together would leave too few servers.
 *   <li>{@link AddressWideDrains} and {@link SharedDrainExtender} extend the drain of a whole
 *       address to servers that appear later.
 *   <li>{@link RuntimeOverrides#applyTo} yields the services that should run, and {@link
 *       OverrideFormatter} describes the changes.
 * </ol>
 */
@NullMarked
package dev.sluice.director.override;

import org.jspecify.annotations.NullMarked;
