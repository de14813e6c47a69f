#include "payee/service.h"

int main(int argc, char** argv) { return payee::MakeService().Main(argc, argv); }
