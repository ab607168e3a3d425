/**
 * Compares two configurations and describes the differences with the keywords of the configuration
 * file. {@link ConfigurationChanges} lists the added, removed and changed blocks, and {@link
 * BlockComparison} finds the changed lines inside a block. {@link VrrpPeerCompatibility} finds the
 * changes that cause a split brain while only some routers have them.
 */
@NullMarked
package dev.sluice.config.diff;

import org.jspecify.annotations.NullMarked;
