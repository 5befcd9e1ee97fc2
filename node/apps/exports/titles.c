/* The word lists by which the titles and special cells of rosters and worksheets are recognised. */
#include "node/apps/exports/titles.h"

#include "proto/base/mem.h"
#include "proto/base/people.h"

#include <string.h>

/* The words are normalised by people_letters() (lower case, without accents or punctuation), and
 * have a space on each side. */
static const char *const titles[TITLE_UNKNOWN] = {
    [TITLE_FULL_NAME] =
        " fullname studentname vollstandigername nomcomplet nombrecompleto nomecompleto "
        "volledigenaam fullstandigtnamn numecomplet полноеимя фио 氏名 姓名 ",
    [TITLE_NAME] = " name names nom nome nombre naam namn navn ",
    [TITLE_FAMILY_NAME] =
        " lastname surname familyname nachname familienname nomdefamille apellido apellidos "
        "apelido apelidos sobrenome cognome cognoms achternaam efternamn nazwisko "
        "фамилия etternavn efternavn ",
    [TITLE_GIVEN_NAME] =
        " firstname givenname forename vorname prenom nomeproprio primeironome voornaam "
        "fornamn fornavn imie имя ",
    [TITLE_STUDENT] =
        " student students aluno alunos estudante alumno estudiante etudiant studente ",
    [TITLE_EMAIL] =
        " email mail emailaddress studentemail emailadresse emailadres adressedecourriel "
        "courriel correo correoelectronico direcciondecorreo enderecodeemail indirizzoemail "
        "epostadress ",
    [TITLE_STUDENT_NUMBER] =
        " studentnumber studentno studentid sid idnumber sisuserid orgdefinedid "
        "matrikelnummer matrikelnr idnummer studentnummer matricula matricola matricule "
        "numeroetudiant numerodidentification numerodealuno numerodeestudante numerodeid nmec "
        "学号 ",
    [TITLE_NUMBER] = " id number no nr nummer numero ",
    [TITLE_GROUP] = " group team grupo groupe gruppe gruppo groep grupp grupa grup grupe taldea "
                    "группа группы група ομαδα クルーフ 小组 ",
    [TITLE_MARK] = " grade mark score bewertung nota calificacion voto cijfer ",
};

/* Moodle's string "defaultteam". */
static const char default_groups[] =
    " defaultgroup nogroup standardgruppe groupepardefaut grupopredeterminado "
    "grupopordefecto grupopredefinido grupopadrao grupperdefecte gruppodidefault "
    "standaardgroep standardgrupp forvaldgrupp grupimplicit grupbawaan varsayılangrup "
    "numatytagrupe taldelehenetsia domyslnagrupa grupadomyslna "
    "группапоумолчанию типовагрупа "
    "προεπιλεγμενηομαδα テフォルトクルーフ 默认小组 ";

/* The beginnings of "noteamgrader" and "multipleteamsgrader", which replace "defaultteam" if the
 * assignment requires a group. */
static const char no_group_sentences[] =
    " notamemberofany memberofmorethanone keinmitglied nichtmitglied mitgliedinmehr "
    "membredaucun membredeplusieurs nopertenecesa noesmiembrode miembrodemasde "
    "naopodesubmeter naopodefazersubmissoes naoemembrode membrodemaisde nosoumembrede "
    "soumembredemes nonappartienia appartieniapiu lidvangeen lidvanmeerdan "
    "неявляетсячленом членнескольких ";

static bool has_word(const char *words, const char *letters)
{
    owned_mem char *word = mem_printf(" %s ", letters);
    return strstr(words, word) != NULL;
}

static bool has_beginning(const char *words, const char *letters)
{
    for (const char *at = words + 1; *at; at += strcspn(at, " ") + 1)
        if (strncmp(letters, at, strcspn(at, " ")) == 0)
            return true;
    return false;
}

enum title title_read(const char *text)
{
    owned_mem char *letters = people_letters(text);
    enum title title = 0;
    while (title < TITLE_UNKNOWN && !has_word(titles[title], letters))
        title++;
    return title;
}

bool title_is_no_group(const char *text)
{
    owned_mem char *letters = people_letters(text);
    return strcmp(text, "-") == 0 || has_word(default_groups, letters) ||
           has_beginning(no_group_sentences, letters);
}

bool title_is_participant(const char *text)
{
    owned_mem char *letters = people_letters(text);
    return has_beginning(" particip partecipante teilnehmer deelnemer участник ", letters);
}

bool title_is_class(const char *text)
{
    static const char words[] =
        " class classe clase klasse klas turma section year jahr ano annee semester semestre ";
    owned_mem char *letters = people_letters(text);
    return has_word(words, letters) || has_word(titles[TITLE_GROUP], letters);
}

bool title_is_total(const char *text)
{
    owned_mem char *letters = people_letters(text);
    return has_word(" total totals totale totaal summe gesamt average ", letters);
}
