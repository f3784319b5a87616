# General-purpose clusters.
labels: {product: general}
defaults:
  preset: small
