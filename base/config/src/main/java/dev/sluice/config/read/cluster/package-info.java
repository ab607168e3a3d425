/** The {@code cluster} block: the directors of one file, and the defaults that follow from it. */
@NullMarked
package dev.sluice.config.read.cluster;

import org.jspecify.annotations.NullMarked;
