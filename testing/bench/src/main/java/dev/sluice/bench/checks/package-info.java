/** Health checks: their cost, compared with HAProxy's. */
@NullMarked
package dev.sluice.bench.checks;

import org.jspecify.annotations.NullMarked;
