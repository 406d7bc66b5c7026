// Run by `npm run lint`, from the root of the repository.
import js from '@eslint/js';
import globals from 'globals';

export default [
    {
        ...js.configs.recommended,
        files: [
            'src/HyperToken.Relay/Browser/**/*.js',
            'src/HyperToken.Listeners/Admin/Page/*.js',
            'src/samples/Auction/wwwroot/*.js',
            'tests/browser/*.mjs',
            'tests/load/{idle,delay-lines,live-and-simulated,rooms}.mjs',
            'tests/load/{rooms,libp2p}/*.mjs',
        ],
    },
    { files: ['src/**/*.js'], languageOptions: { globals: globals.browser } },
    {
        files: ['tests/**/*.mjs'],
        languageOptions: { globals: globals.node },
        rules: { 'no-unused-vars': ['error', { varsIgnorePattern: '^_$' }] },
    },
];
