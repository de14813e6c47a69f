# The conda-forge environment that ./dev creates where the system's packages do not serve: docs/install.md.
# A change to this file creates a new environment. Run the store's long tests before you change RocksDB's version.
name: daybook
channels:
  - conda-forge
  - nodefaults
dependencies:
  # The toolchain
  - binutils=2.46.1
  - ccache=4.14
  - cmake=4.4.4
  - gxx=16.2.0
  - ninja=1.13.2
  - pkg-config=0.29.2
  - sysroot_linux-64=2.28  # the oldest glibc that the programs run on
  # The libraries
  - benchmark=1.9.5
  - gmock=1.17.0
  - gtest=1.17.0
  - icu=78.3
  - isa-l=2.32.1
  - jemalloc=5.3.0
  - libabseil=20260526.0
  - libboost-devel=1.91.0
  - libgrpc=1.83.1
  - libmongoc=1.23.2
  - libpq=18.6
  - libprotobuf=7.35.1
  - librdkafka=2.14.1
  - libutf8proc=2.11.3
  - openssl=3.6.5
  - prometheus-cpp=1.3.0
  - re2=2025.11.05
  - rocksdb=11.8.1
  - simdjson=4.6.11
  - spdlog=1.17.0
  - xxhash=0.8.3
  - zlib=1.3.2
  # The programs that ./dev and the first tier of tests run
  - curl=8.23.0
  - git=2.56.0
  - postgresql=18.6
  - python=3.15
  - rclone=1.73.3
