/** {@code sluice init}: the first configuration of a cluster. */
@NullMarked
package dev.sluice.cli.init;

import org.jspecify.annotations.NullMarked;
